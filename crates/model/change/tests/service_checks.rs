//! The syntax of service checks, and where a unit's settings come from.

use change::Configuration;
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
    let all = UnitSettings::all(&Configuration::new(xml::Document::parse(&text).unwrap()));
    let found =
        all.iter().map(|it| (&*it.unit, it.is_guarded(), it.check.as_deref(), it.times.grace.as_secs()));
    assert_eq!(Vec::from_iter(found), [("a.socket", false, None, 3), ("a", true, Some("tcp:1"), 60)]);
}
