//! What a cluster manager expects of an OCF agent, on a host without the database.

#![allow(clippy::unwrap_used)]

use std::process::Command;

const PARAMETERS: [(&str, &str); 4] =
    [("database_id", "1f"), ("members", "a,b"), ("bindir", "/nowhere/bin"), ("datadir", "/nowhere/data")];

fn run(action: &str, changed: &[(&str, &str)]) -> (i32, String) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_systole-postgresql"));
    let all = PARAMETERS.iter().chain(&[("user", "no-such-user")]).chain(changed);
    command.arg(action).env_clear().env("OCF_RESOURCE_INSTANCE", "db:0");
    let output =
        command.envs(all.map(|(name, value)| (format!("OCF_RESKEY_{name}"), value))).output().unwrap();
    (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

#[test]
fn the_metadata_has_every_parameter() {
    let document = xml::Document::parse(&run("meta-data", &[]).1).unwrap();
    let described = document.root_element().descendants().filter(|it| it.name() == "parameter");
    let all = postgresql_types::Database::of_parameters("db", |name| {
        Some(PARAMETERS.iter().find(|it| it.0 == name).map_or(name, |it| it.1).to_owned()).map(
            |it| match name {
                "addresses" => "c,d".to_owned(),
                "port" => "1".to_owned(),
                "config" | "logfile" => format!("/{it}"),
                _ => it,
            },
        )
    });
    let written = Vec::from_iter(all.unwrap().parameters().into_iter().map(|it| it.0));
    assert_eq!(Vec::from_iter(described.filter_map(|it| it.attr("name"))), written);
}

#[test]
fn a_host_without_postgresql_is_stopped_and_does_not_start() {
    assert_eq!(
        ["monitor", "stop", "start", "validate-all", "notify"].map(|it| run(it, &[]).0),
        [7, 0, 5, 5, 3]
    );
    assert_eq!(run("start", &[]).1, "ocf-exit-reason:/nowhere/bin/postgres is not installed\n");
}

#[test]
fn a_bad_parameter_is_named_and_gets_no_node_fenced() {
    let bad = [("members", "a")];
    assert_eq!(["monitor", "stop", "start", "validate-all"].map(|it| run(it, &bad).0), [7, 0, 6, 6]);
    assert!(run("validate-all", &bad).1.contains("members must name two to five nodes"));
}
