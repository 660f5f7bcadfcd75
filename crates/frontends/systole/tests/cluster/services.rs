//! A service is one thing: all commands agree on its name and its parts.

use change::Configuration;
use serde_json::{Value, json};

use crate::changes::{CONFIGURATION, run, says};
use crate::host::Host;
use crate::remedies::Saved;

const DELAY: &str = "pcmk_delay_max=5";

/// As `service add shop worker --ip ... --gateway ...` writes it, but the ids of the address and the ping were changed later.
const SHOP: &str = "primitive vip IPaddr2 params ip=192.0.2.1 op monitor interval=10; \
    primitive shop-socket systemd:shop.socket op monitor interval=10; \
    primitive shop systemd:shop op monitor interval=10 meta service-check=tcp:80; \
    primitive worker systemd:worker op monitor interval=10 meta service-part-of=shop; group shop-group vip shop-socket shop worker; \
    primitive pinger ocf:pacemaker:ping params host_list=192.0.2.254 name=systole-gateway-shop-address; clone pingers pinger; \
    location shop-address-link vip rule 50000: not_defined systole-link-shop-address; \
    location shop-address-gateway vip rule 25000: not_defined systole-gateway-shop-address";

const BY_HAND: &str = "primitive Storage DUMMY; primitive VIP IPaddr2 params ip=192.0.2.2; primitive WEB DUMMY; \
    group Website VIP WEB; primitive api-gateway DUMMY; clone api-gateway-clone api-gateway";

const DATABASE: &str = "primitive db ocf:systole:postgresql; clone db-clone db meta promotable=true; \
    primitive db-ip IPaddr2 params ip=192.0.2.3; colocation with-db inf: db-ip db-clone:Promoted";

fn cluster(parts: &[&str]) -> Saved {
    Saved::new(DELAY, &parts.join("; "))
}

/// The first column of the table whose heading begins with this word.
fn names(text: &str, heading: &str) -> Vec<String> {
    let rows = text.lines().skip_while(|it| !it.starts_with(heading)).skip(1).take_while(|it| !it.is_empty());
    rows.map(|it| it.split_whitespace().next().unwrap().to_owned()).collect()
}

fn json_of(saved: &Saved, command: &str) -> Value {
    serde_json::from_str(&saved.run(command).out).unwrap()
}

#[test]
fn status_the_list_and_the_messages_have_the_same_names() {
    let saved = cluster(&[SHOP, BY_HAND, DATABASE]);
    let listed = saved.run("systole service list").out;
    let mut expected = names(&listed, "NAME");
    assert_eq!(names(&saved.run("LINES=99 systole status --brief").out, "SERVICE"), expected);
    expected.sort();
    assert_eq!(expected, ["Storage", "Website", "api-gateway-clone", "db", "shop"], "{listed}");
    let shop = listed.lines().find(|it| it.starts_with("shop")).unwrap();
    assert!(
        ["systemd:shop,worker", " up ", "192.0.2.1", "tcp:80"].iter().all(|it| shop.contains(it)),
        "{shop}"
    );

    let host = Host::start(CONFIGURATION);
    let live = client::Client::connect(host.socket()).unwrap().status().unwrap();
    let configuration = Configuration::new(xml::Document::parse(&saved.run("cat cib.xml").out).unwrap());
    let view = commands::observer::Local::default().view_of(&configuration, &live);
    let mut observed =
        Vec::from_iter(view.services.into_iter().map(|it| it.name).filter(|it| !it.contains('/')));
    observed.sort();
    assert_eq!(observed, expected);
}

#[test]
fn a_running_address_does_not_make_a_stopped_service_up_in_the_messages() {
    use ::host::notify::incidents::Condition;
    let daemon = Host::start(CONFIGURATION);
    let live = client::Client::connect(daemon.socket()).unwrap().status().unwrap();
    let observed = |change: &str, options: &str| {
        let saved = cluster(&["primitive vip IPaddr2 params ip=192.0.2.1 op monitor interval=10; \
            primitive shop systemd:shop op monitor interval=10; group shop-group vip shop; location l shop-group 9: node1"]);
        let line =
            format!("{change} && crm_simulate -x cib.xml -S {options} -O new.xml && mv new.xml cib.xml");
        says(&saved.run(&line), 0, "");
        let configuration = Configuration::new(xml::Document::parse(&saved.run("cat cib.xml").out).unwrap());
        let view = commands::observer::Local::default().view_of(&configuration, &live);
        let shop = view.services.into_iter().find(|it| it.name == "shop").unwrap();
        (shop.condition, shop.is_fault, shop.hosts.len())
    };
    let (unmanage, crash) = ("pcs resource unmanage shop", "-i shop_monitor_10000@node1=7");
    assert_eq!(observed(unmanage, crash), (Condition::Down, true, 0));
    assert_eq!(observed(unmanage, "").2, 1);
    assert_eq!(observed("pcs resource disable shop", ""), (Condition::Planned, false, 0));
}

#[test]
fn json_keeps_its_rows_and_names_the_service_of_each() {
    let saved = cluster(&[SHOP, BY_HAND, DATABASE]);
    let pairs = |rows: &Value, id: &str| {
        Vec::from_iter(
            rows.as_array()
                .unwrap()
                .iter()
                .map(|it| format!("{}/{}", it["service"], it[id]).replace('"', "")),
        )
        .join(" ")
    };
    let listed = json_of(&saved, "systole service list --json");
    assert_eq!(
        pairs(&listed, "name"),
        "Storage/Storage Website/VIP Website/WEB api-gateway-clone/api-gateway db/db db/db-ip shop/shop shop/vip"
    );
    let shop = &listed[6];
    assert_eq!(
        json!([shop["address"], shop["gateway"], shop["sockets"], shop["units"]]),
        json!(["192.0.2.1", "192.0.2.254", ["shop.socket"], ["worker"]])
    );
    let rows = pairs(&json_of(&saved, "systole status --json")["services"], "id");
    assert!(
        rows.ends_with("db/db db/db-ip shop/pinger shop/shop shop/shop-socket shop/vip shop/worker"),
        "{rows}"
    );
}

#[test]
fn survive_prints_the_name_and_keeps_the_id_in_json() {
    let saved = cluster(&[SHOP]);
    let text = saved.run("systole survive").out;
    assert!(text.contains("shop is down for") && !text.contains("shop-group"), "{text}");
    let json = saved.run("systole survive --json").out;
    assert!(json.contains(r#""service": "shop-group""#) && json.contains(r#""name": "shop""#), "{json}");
}

#[test]
fn a_renamed_address_still_follows_its_link() {
    let saved = cluster(&[SHOP]);
    let configuration = Configuration::new(xml::Document::parse(&saved.run("cat cib.xml").out).unwrap());
    let watched = change::client_link::watched(&configuration);
    let watched = Vec::from_iter(watched.iter().map(|it| (&*it.resource, &*it.attribute)));
    assert_eq!(watched, [("vip", "systole-link-shop-address")]);
    assert!(!saved.run("systole doctor").out.contains("would stay on a link"));
    says(&saved.run("systole survive --json"), 0, "\"carrier\"");
    let lose = "crm_attribute -N $(crm_resource -W -Q -r vip) -l reboot -n systole-link-shop-address -v down";
    says(&saved.run(&format!("{lose} && systole status --exit-code")), 1, "the link of vip has no carrier");
}

#[test]
fn a_removal_takes_what_belongs_to_the_service_alone() {
    let second = "primitive a-address IPaddr2 params ip=192.0.2.4; primitive a DUMMY; primitive b DUMMY; \
        group a-group a-address a b";
    let saved = cluster(&[SHOP, BY_HAND, second]);
    let mut configuration = Configuration::new(xml::Document::parse(&saved.run("cat cib.xml").out).unwrap());
    let removed = |configuration: &Configuration, id: &str| {
        change::service_removal::resources(configuration, id).join(" ")
    };
    for (id, expected) in [
        ("shop", "shop-socket worker shop vip pinger"),
        ("shop-group", "shop-group pinger"),
        ("worker", "worker"),
        ("WEB", "WEB"),
        ("Website", "Website"),
        ("a", "a"),
    ] {
        assert_eq!(removed(&configuration, id), expected);
    }
    let delete = change::Change::DeleteResources { resources: vec!["a".to_owned()] };
    change::apply(&mut configuration, &delete, false).unwrap();
    assert_eq!(removed(&configuration, "b"), "b a-address");
}

/// What `service remove ID` deletes in this configuration.
fn removed(text: &str, id: &str) -> String {
    let configuration =
        Configuration::new(xml::Document::parse(&cluster(&[text]).run("cat cib.xml").out).unwrap());
    change::service_removal::resources(&configuration, id).join(" ")
}

#[test]
fn a_removal_keeps_the_addresses_that_were_not_added_with_the_service() {
    let database = "primitive db ocf:systole:postgresql; clone db-clone db meta promotable=true; \
        colocation with-db inf: db-address db-clone:Promoted";
    for (group, addresses, more, expected) in [
        ("app-group", "app-address app-address2", "", "app app-address app-address2"),
        // release 0.6.0 advised this group
        ("db-address-group", "db-address", database, "app"),
        ("app-group", "db-address", database, "app"),
        ("db-group", "db-address", database, "app"),
        ("app-group", "gone-address", "", "app"),
        ("app-group", "vip", "", "app"),
        ("app-group", "vip", "location link vip rule 50000: not_defined systole-link-vip", "app"),
        ("app-group", "app-address vip", "", "app"),
    ] {
        let address = |id: &str| format!("primitive {id} IPaddr2 params ip=192.0.2.{}; ", id.len());
        let primitives = String::from_iter(addresses.split(' ').map(address));
        let text = format!("{primitives}primitive app DUMMY; group {group} {addresses} app; {more}");
        assert_eq!(removed(&text, "app"), expected, "{text}");
    }
    let addresses = "primitive vip IPaddr2 params ip=192.0.2.1; primitive vip2 IPaddr2 params ip=192.0.2.2; group vip-group vip vip2";
    assert_eq!(removed(addresses, "vip"), "vip");
}

#[test]
fn a_removal_keeps_a_gateway_that_another_service_follows() {
    for constraint in [
        "location reach solo rule -inf: not_defined systole-gateway-shop-address",
        "location reach solo rule systole-gateway-shop-address: defined online",
        "order reach Mandatory: pingers solo",
        "colocation reach inf: solo shop-group pingers",
    ] {
        let text = format!("{SHOP}; primitive solo DUMMY; {constraint}").replace("vip", "shop-address");
        assert_eq!(removed(&text, "shop"), "shop-socket worker shop shop-address", "{constraint}");
        assert_eq!(removed(&text, "shop-group"), "shop-group", "{constraint}");
    }
}

#[test]
fn an_address_in_the_group_of_another_service_remains_that_of_its_database() {
    let app = "primitive app DUMMY; primitive app-address IPaddr2 params ip=192.0.2.9";
    let unfinished_removal = DATABASE
        .replace("db-ip", "db-address")
        .replace("; colocation with-db inf: db-address db-clone:Promoted", "");
    for (database, address) in [(DATABASE, "db-ip"), (&unfinished_removal, "db-address")] {
        let text = format!(
            "{database}; {app}; group shared {address} app-address app; colocation own inf: app-address db-clone:Promoted"
        );
        let saved = cluster(&[&text]);
        let configuration = Configuration::new(xml::Document::parse(&saved.run("cat cib.xml").out).unwrap());
        let services = change::services::Services::of(&configuration);
        let addresses = |id: &str| Vec::from_iter(services.find(id).unwrap().addresses().map(|it| &*it.id));
        assert_eq!((addresses("db"), addresses("app")), (vec![address], vec!["app-address"]));
        assert_eq!(removed(&text, "shared"), "app-address app");
        assert_eq!(removed(&text, address), address);
    }
}

#[test]
fn doctor_prints_the_commands_that_take_the_address_of_a_database_out_of_a_group() {
    let fixes = |saved: &Saved| {
        let all = json_of(saved, "systole doctor --json");
        let found = all.as_array().unwrap().iter().filter(|it| it["number"] == 83);
        Vec::from_iter(found.map(|it| it["command"].as_str().unwrap().to_owned()))
    };
    for members in ["app", "app worker"] {
        let group =
            format!("group shared db-ip {members} meta target-role=Stopped; location home shared 5: node1");
        let saved = cluster(&[DATABASE, "primitive app DUMMY; primitive worker DUMMY", &group]);
        let [fix] = &fixes(&saved)[..] else { panic!("{members}") };
        says(&saved.run(&format!("set -e; {fix}")), 0, "");
        assert_eq!(fixes(&saved), [""; 0]);
        says(&saved.run("systole service list | grep '^db '"), 0, "192.0.2.3");
        says(&saved.run("pcs constraint colocation"), 0, "shared with db-ip");
        says(&saved.run("crm_resource -r app --meta -g target-role"), 0, "Stopped");
        says(&saved.run("systole crm configure show home"), 0, "location home shared");
    }
    let own = "primitive app-address IPaddr2 params ip=192.0.2.9; primitive app DUMMY; group app-group app-address app; \
        colocation c inf: app-address db-clone:Promoted";
    assert_eq!(fixes(&cluster(&[DATABASE, own])), [""; 0]);
    assert_eq!(fixes(&cluster(&[DATABASE, &own.replace("app-address", "vip")])), [""; 0]);
}

/// A live cluster with the group `site`, the resource `report` that depends on it, and an unrelated clone.
fn live() -> Host {
    let host = Host::start(CONFIGURATION);
    let text = "primitive ip DUMMY; primitive web DUMMY meta target-role=Started; primitive extra DUMMY; \
        group site ip web extra; primitive report DUMMY; order after-site Mandatory: site report; \
        primitive helper DUMMY; clone helpers helper; property stonith-enabled=false";
    let text = text.replace("DUMMY", "ocf:pacemaker:Dummy op monitor interval=10").replace("; ", "\n");
    host.tools.write("text", &text);
    let load = "systole crm configure load update text && pcs property set stop-all-resources=false && crm_resource --wait";
    says(&run(&host, load), 0, "");
    host
}

fn active(host: &Host) -> String {
    let status: Value = serde_json::from_str(&run(host, "systole status --json").out).unwrap();
    let running = status["services"].as_array().unwrap().iter().filter(|it| it["state"] == "up");
    Vec::from_iter(running.map(|it| it["id"].as_str().unwrap())).join(" ")
}

fn starts(host: &Host, id: &str) -> String {
    run(host, &format!("cibadmin -Q --xpath \"//lrm_rsc_op[@id='{id}_last_0']\"")).out
}

#[test]
fn a_stop_and_a_start_act_on_the_whole_service_and_wait() {
    let host = live();
    let before = host.cib();
    says(&run(&host, "systole service stop site --dry-run"), 0, "report");
    says(&run(&host, "systole service restart site --dry-run=json"), 0, "\"interrupts\": true");
    says(&run(&host, "systole service stop web"), 64, "web is only a part of the service site");
    says(&run(&host, "systole service stop sit"), 105, "there is no service 'sit'");
    assert_eq!(host.cib(), before);
    says(&run(&host, "systole service stop site"), 0, "These services have stopped with it: report.");
    assert_eq!(active(&host), "A helper");
    says(&run(&host, "systole service stop site"), 0, "site is stopped");
    says(
        &run(&host, "pcs resource disable extra && systole service start site --dry-run"),
        0,
        "Nothing was done",
    );
    assert_eq!(active(&host), "A helper");
    says(&run(&host, "systole service start site"), 0, "site is running on node1.");
    assert_eq!(active(&host), "A extra helper ip report web");
    says(&run(&host, "systole service stop helper && systole service list"), 0, "helpers is stopped");
    says(
        &run(&host, "pcs resource defaults update target-role=Stopped; systole service start helpers"),
        0,
        "on node1",
    );
    assert!(active(&host).contains("helper"));
}

#[test]
fn a_restart_keeps_the_configuration_and_finishes_an_interrupted_one() {
    let host = live();
    says(&run(&host, "pcs resource disable extra --wait"), 0, "");
    let configuration = || run(&host, "systole crm configure show").out;
    let (before, first_start) = (configuration(), starts(&host, "ip"));
    let partly = "Only a part of site is running on node1. These are disabled, until 'systole service start site': extra.";
    says(&run(&host, "systole service restart site"), 0, partly);
    assert_ne!(starts(&host, "ip"), first_start);
    says(&run(&host, "crm_resource --wait"), 0, "");
    assert_eq!(configuration(), before);
    assert!(active(&host).contains("ip") && !active(&host).contains("extra"));
    says(
        &run(&host, "systole service stop site && systole service restart site"),
        0,
        "site is running on node1.",
    );
}

#[test]
fn a_restart_goes_on_after_a_signal() {
    let host = live();
    for signal in ["TERM", "HUP"] {
        let script = format!(
            "rm -f said; systole service restart site >said 2>&1 & until grep -qs 1/3 said; do sleep 0.01; done; \
             kill -{signal} $!; wait $! && cat said"
        );
        says(&run(&host, &script), 0, "site is running on node1.");
    }
}

#[test]
fn a_start_that_cannot_succeed_says_why_and_maintenance_is_refused() {
    let host = live();
    says(&run(&host, "systole service stop site && pcs resource ban site node1"), 0, "");
    says(&run(&host, "systole service start site"), 1, "site is not running:");
    says(&run(&host, "pcs resource clear site && crm_resource --wait && pcs resource unmanage web"), 0, "");
    let before = host.cib();
    for command in ["start", "stop", "restart"] {
        says(&run(&host, &format!("systole service {command} site")), 1, "does not start or stop web now");
    }
    assert_eq!(host.cib(), before);
}
