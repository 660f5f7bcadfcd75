//! The syntax of service checks, and where a unit's settings come from.

use change::Configuration;
use change::check_scope::ScopedCheck;
use change::service_check::Check;
use change::unit_settings::UnitSettings;

#[test]
fn each_form_is_stored_in_one_way() {
    for (given, stored) in [
        ("HTTP://LocalHost", "http://localhost/"),
        ("https://[::1]:8443?a=b", "https://[::1]:8443/?a=b"),
        ("http://[::1]/a@b", "http://[::1]/a@b"),
        ("5432", "tcp:5432"),
        ("tcp://192.0.2.1:25", "tcp:192.0.2.1:25"),
        ("ping.sh", "script:ping.sh"),
        ("script:80", "script:80"),
    ] {
        assert_eq!(given.parse::<Check>().unwrap().to_string(), stored);
    }
}

#[test]
fn commands_paths_and_passwords_are_refused() {
    let long = format!("http://localhost/{}", "a".repeat(1000));
    let all = "|0|65536|tcp:|tcp:::1:80|curl localhost|/bin/true|script:../a|a;b|ftp://localhost/|http://|http://a:b@localhost/|\
        http://localhost/a b|http://localhost/\r\nA:|http://1.2.3/|localhost:80";
    for given in all.split('|').chain([&*long]) {
        assert!(given.parse::<Check>().is_err(), "{given}");
    }
}

#[test]
fn an_accepted_check_is_read_again_as_the_same() {
    let parts = Vec::from_iter(
        "http://|https://|tcp:|script:|localhost|[::1]|10.0.0.1|:|80|/|?|@|ü|\n|]|a|..".split('|'),
    );
    let (mut random, mut accepted) = (random::Random::new(1), 0);
    for round in 0..20_000 {
        let text = String::from_iter((0..=round % 6).map(|_| random.word(&parts)));
        if let Ok(check) = text.parse::<Check>() {
            assert!(check.to_string().bytes().all(|it| it.is_ascii_graphic()), "{text}");
            assert_eq!(check.to_string().parse(), Ok(check), "{text}");
            accepted += 1;
        }
    }
    assert!(accepted > 500, "{accepted}");
}

#[test]
fn settings_are_inherited_by_systemd_units_only() {
    let meta = |name: &str, value: &str| {
        format!("<meta_attributes><nvpair name='{name}' value='{value}'/></meta_attributes>")
    };
    let text = format!(
        "<cib><configuration><resources><template id='t' class='systemd' type='a'>{}</template><group id='g'>{}\
         <primitive id='o' class='lsb' type='o'/><primitive id='s' class='systemd' type='a.socket'>{}</primitive>\
         <primitive id='a' template='t'/></group></resources><rsc_defaults>{}</rsc_defaults></configuration></cib>",
        meta("service-check-grace", "1min"),
        meta("service-check", "tcp:1"),
        meta("unit-guard", "no"),
        meta("unit-guard", "yes"),
    );
    let all = UnitSettings::all(&Configuration::new(xml::Document::parse(&text).expect("it is XML")));
    let found =
        all.iter().map(|it| (&*it.unit, it.is_guarded(), it.check.as_deref(), it.times.grace.as_secs()));
    assert_eq!(Vec::from_iter(found), [("a.socket", false, None, 3), ("a", true, Some("tcp:1"), 60)]);
}

/// The checks of a group, each as `OWNER: MEMBERS, LAST`. A unit is its name with its settings: `check=`, `scope=` and `of=`.
fn scopes(group_settings: &str, units: &[&str]) -> Vec<String> {
    let meta = |settings: &str| {
        let pairs = settings.split(' ').filter_map(|it| it.split_once('=')).map(|(name, value)| {
            let name = match name {
                "check" => "service-check",
                "scope" => "service-check-scope",
                _ => "service-part-of",
            };
            format!("<nvpair name='{name}' value='{value}'/>")
        });
        format!("<meta_attributes>{}</meta_attributes>", String::from_iter(pairs))
    };
    let primitives = units.iter().map(|unit| {
        let name = unit.split(' ').next().expect("a name");
        let interval = if unit.contains("unmonitored") { 0 } else { 10 };
        format!(
            "<primitive id='{name}' class='systemd' type='{name}'>{}\
             <operations><op name='monitor' interval='{interval}s'/></operations></primitive>",
            meta(unit)
        )
    });
    let text = format!(
        "<cib><configuration><resources><group id='g'>{}{}</group>\
         <primitive id='apart' class='systemd' type='apart'/></resources></configuration></cib>",
        meta(group_settings),
        String::from_iter(primitives)
    );
    let all = UnitSettings::all(&Configuration::new(xml::Document::parse(&text).expect("it is XML")));
    let describe = |it: ScopedCheck| {
        let members = Vec::from_iter(it.members.iter().map(|it| &*it.resource)).join(" ");
        format!("{}: {members}, {}", it.owner.resource, it.last().resource)
    };
    ScopedCheck::all(&all).into_iter().map(describe).collect()
}

#[test]
fn a_check_of_the_group_is_monitored_on_its_first_service_and_awaited_on_its_last() {
    let web = "web check=a scope=group";
    assert_eq!(scopes("", &[web, "php"]), ["web: web php, php"]);
    assert_eq!(scopes("", &["php", web]), ["web: php web, web"]);
    assert_eq!(scopes("", &["a.mount", "db.socket", "db", web, "php", "a.timer"]), ["web: db web php, php"]);
    assert_eq!(scopes("", &["db unmonitored", "php", web]), ["web: php web, web"]);
    assert_eq!(scopes("check=a scope=group", &["web", "php"]), ["web: web php, php"]);
}

#[test]
fn a_check_leaves_out_the_units_of_another_one_and_stays_with_its_unit_by_default() {
    let (web, mail) = ("web check=a scope=group", "mail check=b scope=group");
    assert_eq!(scopes("", &["db check=a", "app"]), ["db: db, db"]);
    assert_eq!(
        scopes("", &[web, "php of=web", "spool", mail]),
        ["web: web php, php", "mail: spool mail, mail"]
    );
    assert_eq!(scopes("", &[web, "mail check=b", "spool of=mail"]), ["web: web, web", "mail: mail, mail"]);
    assert_eq!(scopes("", &[web, "php of=web check=b"]), ["web: web, php", "php: php, php"]);
}
