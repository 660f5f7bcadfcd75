//! Maintenance covers what it says, leaves nothing behind, and no other command's value expires with it.

use crate::changes::{CONFIGURATION, run, says};
use crate::host::{Host, wait};

/// An expired set into which an earlier release has written another value.
fn expired(tag: &str, owner: &str, name: &str, value: &str) -> String {
    let id = format!("{owner}-maintenance");
    format!(
        "<{tag} id='{id}' score='INFINITY'><rule id='{id}-rule' score='INFINITY'>\
         <date_expression id='{id}-end' operation='lt' end='2020-01-01 00:00:00Z'/></rule>\
         <nvpair id='{id}-maintenance' name='maintenance' value='true'/>\
         <nvpair id='{id}-maintenance-reason' name='maintenance-reason' value='x'/>\
         <nvpair id='{id}-{name}' name='{name}' value='{value}'/></{tag}>"
    )
}

fn running() -> String {
    CONFIGURATION.replace(r#"value="true""#, r#"value="false""#)
}

fn with_leftovers() -> String {
    let meta = expired("meta_attributes", "A", "target-role", "Stopped");
    let attributes = expired("instance_attributes", "nodes-1", "rack", "7");
    running()
        .replace(r#""Dummy"/>"#, &format!(r#""Dummy">{meta}</primitive>"#))
        .replace(r#""node1"/>"#, &format!(r#""node1">{attributes}</node>"#))
}

#[test]
fn the_cluster_removes_expired_maintenance_and_keeps_other_values() {
    let host = Host::start(&with_leftovers());
    assert!(!host.cib().contains("maintenance"), "{}", host.cib());
    says(
        &run(&host, "crm_resource -r A --meta -g target-role; crm_attribute -N node1 -n rack -Gq"),
        0,
        "Stopped\n7",
    );
    assert!(!run(&host, "systole events").out.contains("start A"));
    for name in ["A", "node1"] {
        says(&run(&host, &format!("systole maintenance on {name} --reason x --for 1")), 0, "has no unit");
        wait("the set to be removed", || (!host.cib().contains("-maintenance")).then_some(()));
    }
}

#[test]
fn commands_neither_read_nor_write_an_expired_set() {
    let host = Host::start(CONFIGURATION);
    let root = "cib validate-with='pacemaker-3.9' admin_epoch='0' epoch='1' num_updates='0'";
    let list = "systole maintenance list";
    for (change, query, answer) in [
        ("true", "crm_resource -r A --meta -g maintenance", "not found"),
        ("true", "crm_attribute -N node1 -n maintenance -Gq -d unset", "unset"),
        (
            "true",
            "! (pcs node attribute; pcs resource config --output-format=cmd; systole crm node show) | grep maintenance",
            "",
        ),
        ("systole crm resource maintenance A on", list, "A: no reason"),
        ("pcs resource meta A maintenance=true", list, "A: no reason"),
        ("crm_resource -r A --meta -p maintenance -v true", list, "A: no reason"),
        ("systole crm node maintenance node1", list, "node1: no reason"),
        ("pcs node maintenance node1", list, "node1: no reason"),
        ("systole crm resource stop A", "systole status", "disabled"),
        ("pcs resource disable A", "systole status", "disabled"),
        ("systole maintenance off A", "! grep A-maintenance cib.xml && systole status", "disabled"),
        ("crm_attribute -N node1 -n rack -v 8", "pcs node attribute", "node1: rack=8"),
    ] {
        host.tools.write("cib.xml", &format!("<{root}>{}<status/></cib>", with_leftovers()));
        says(&run(&host, &format!("export CIB_file=cib.xml; {change} && {query}")), 0, answer);
    }
}

#[test]
fn maintenance_is_reported_and_every_dialect_ends_it() {
    let host = Host::start(&running());
    for end in [
        "pcs resource meta A maintenance=",
        "systole crm resource maintenance A off",
        "crm_resource -r A --meta -d maintenance",
    ] {
        says(&run(&host, "systole maintenance on A --reason x --for 1h"), 0, "");
        says(
            &run(&host, "systole maintenance on A --reason x --for 2h; systole maintenance list"),
            0,
            "--for 2h",
        );
        says(&run(&host, "systole status"), 0, "Maintenance is on: A in maintenance");
        says(
            &run(&host, &format!("{end} && systole status")),
            0,
            "Warning: A cannot fail over: no other node can take over",
        );
        assert!(!host.cib().contains("A-maintenance"), "{end}");
    }
}

const DUMMY: &str = "class='ocf' provider='pacemaker' type='Dummy'";

fn set(tag: &str, id: &str, extra: &str, value: &str) -> String {
    format!("<{tag} id='{id}' {extra}><nvpair id='{id}-m' name='maintenance' value='{value}'/></{tag}>")
}

/// A host whose file `cib.xml` has these parts, and a way to run commands on that file.
fn on_file(parts: [&str; 4]) -> impl Fn(&str) -> crate::host::Answer + use<> {
    let [options, resources, defaults, transient] = parts;
    let tools = crate::host::Tools::new();
    let cib = format!(
        "<cib validate-with='pacemaker-3.9' admin_epoch='0' epoch='1' num_updates='0'><configuration>\
         <crm_config>{options}</crm_config><nodes><node id='1' uname='node1'/></nodes><resources>{resources}</resources>\
         <constraints/><rsc_defaults>{defaults}</rsc_defaults></configuration><status>\
         <node_state id='1' uname='node1' in_ccm='true' crmd='online' join='member' expected='member'>\
         <transient_attributes id='1'>{transient}</transient_attributes></node_state></status></cib>"
    );
    tools.write("cib.xml", &cib);
    move |line| {
        let line = line.replace("systole ", concat!(env!("CARGO_BIN_EXE_systole"), " "));
        crate::host::answer(tools.command(&format!("export CIB_file=cib.xml; {line}")))
    }
}

#[test]
fn maintenance_covers_members_that_opt_out_and_leaves_them_as_they_were() {
    let off = |id, extra| set("meta_attributes", id, extra, "false");
    let app = format!("<primitive id='app' {DUMMY}>{}</primitive>", off("own", "score='INFINITY'"));
    let docker = "<docker image='x'/><network control-port='3121'/>";
    for resources in [
        format!("<group id='g'><primitive id='fs' {DUMMY}/>{app}</group>"),
        format!(
            "<clone id='g'><group id='in'>{}<primitive id='app' {DUMMY}/></group></clone>",
            off("own", "")
        ),
        format!("<bundle id='g'>{docker}{app}</bundle>"),
        format!(
            "<template id='t' {DUMMY}>{}</template><group id='g'><primitive id='app' template='t'/></group>",
            off("own", "")
        ),
    ] {
        let run = on_file(["", &resources, &off("defaults", ""), ""]);
        let configuration = || run("cibadmin -Q -o resources").out;
        let others = "crm_mon --output-as=xml -r | grep '<resource ' | grep -c 'maintenance=.false'";
        let before = configuration();
        says(&run("cp cib.xml saved.xml"), 0, "");
        for time in ["", "--for 1h"] {
            says(&run(&format!("systole maintenance on g --reason x {time}")), 0, "g is in maintenance");
            assert_eq!(run(others).out, "0\n", "{resources}");
            says(
                &run("systole maintenance on app --reason y && systole maintenance off app"),
                0,
                "app is still in",
            );
            assert_eq!(run(others).out, "0\n", "{resources}");
            says(&run("systole apply saved.xml --exit-code"), 3, "Nothing to do");
            says(&run("systole maintenance list --json | grep -c '^    .name'"), 0, "1");
            says(&run("systole maintenance off g"), 0, "has ended");
            assert_eq!(configuration(), before);
        }
        says(&run("systole maintenance on g --reason x && pcs resource meta g maintenance="), 0, "");
        says(&run("systole maintenance list"), 0, "Nothing is in maintenance");
        says(
            &run("pcs resource meta g maintenance=true && systole maintenance list"),
            0,
            "NOT in effect for app",
        );
    }
}

#[test]
fn maintenance_names_the_settings_that_it_cannot_override() {
    let primitive = format!("<primitive id='A' {DUMMY}/>");
    let run = on_file(["", "", "", &set("instance_attributes", "s", "", "false")]);
    says(&run("systole maintenance on node1 --reason x"), 78, "-l reboot -D");
    says(&run("systole maintenance list"), 0, "Nothing is in maintenance");
    let on = |tag| set(tag, tag, "", "true");
    let run = on_file(["", &primitive, &on("meta_attributes"), &on("instance_attributes")]);
    says(&run("systole maintenance off node1"), 0, "node1 is still in maintenance");
    says(
        &run("systole maintenance off A"),
        0,
        "A is still in maintenance (maintenance in the resource defaults",
    );
    says(&run("systole maintenance list"), 0, "node1: maintenance is a transient attribute\nA: ");
}

#[test]
fn maintenance_mode_is_set_where_it_takes_effect() {
    let options = |value| {
        let winner = set("cluster_property_set", "winner", "score='10'", value);
        format!("<cluster_property_set id='first'/>{}", winner.replace("'maintenance'", "'maintenance-mode'"))
    };
    let list = "systole maintenance list";
    let run = on_file([&options("false"), "", "", ""]);
    says(&run(&format!("systole maintenance on --cluster --reason x && {list}")), 0, "maintenance-mode=true");
    let run = on_file([&options("true"), "", "", ""]);
    says(&run(&format!("systole maintenance off --cluster && {list}")), 0, "Nothing is in maintenance");
}

#[test]
fn a_later_maintenance_window_outlasts_a_maintenance() {
    let rule =
        "<rule id='r' score='0'><date_expression id='d' operation='gt' start='2099-01-01'/></rule><nvpair";
    let window = set("meta_attributes", "window", "", "true").replace("<nvpair", rule);
    let run = on_file(["", &format!("<primitive id='A' {DUMMY}>{window}</primitive>"), "", ""]);
    says(&run("systole maintenance on A --reason x && systole maintenance off A && cat cib.xml"), 0, "2099");
}
