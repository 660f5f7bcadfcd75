//! The routes of the node's API, also through a remote node, and those of the console.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::process::{Child, Stdio};

use serde_json::{Value, json};

use super::{HIDDEN, MARK, USERS, cluster, leak};
use crate::changes::{run, says};
use crate::host::{Host, none_wrong, wait};

/// The whole response. `Value::Null` makes a GET, any other body a POST.
fn http(mut stream: impl Read + Write, path: &str, headers: &str, body: &Value) -> String {
    let (method, body) = if body.is_null() { ("GET", String::new()) } else { ("POST", body.to_string()) };
    let content = format!("content-type: application/json\r\ncontent-length: {}", body.len());
    stream
        .write_all(format!("{method} {path} HTTP/1.0\r\n{headers}\r\n{content}\r\n\r\n{body}").as_bytes())
        .unwrap();
    let mut response = Vec::new();
    stream.read_to_end(&mut response).unwrap();
    String::from_utf8_lossy(&response).into_owned()
}

fn ask(socket: &Path, user: &str, path: &str, body: &Value) -> String {
    http(UnixStream::connect(socket).unwrap(), path, &format!("x-cib-user: {user}"), body)
}

fn json_of(response: &str) -> Value {
    serde_json::from_str(response.split_once("\r\n\r\n").unwrap().1).unwrap()
}

/// A program that ends with the test.
struct Server(Child);

impl Server {
    fn start(host: &Host, environment: &str, arguments: &str) -> Server {
        let line = format!("exec env {environment} {} {arguments}", env!("CARGO_BIN_EXE_systole"));
        Server(host.tools.command(&line).stdout(Stdio::piped()).spawn().unwrap())
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// A saved scheduler input that has the secrets.
fn plan(host: &Host) -> String {
    wait("a saved input", || {
        let files = std::fs::read_dir(host.tools.path("node/pengine")).ok()?.flatten();
        let mut names = files.map(|file| file.file_name().into_string().unwrap());
        names.find(|name| {
            ask(&host.socket(), "root", &format!("/v1/plans/{name}"), &Value::Null).contains(MARK)
        })
    })
}

fn cib_changes() -> Vec<Value> {
    let modify = |xml: &str| json!({ "operation": "modify", "xml": xml });
    let mut changes = ["upgrade", "bump", "erase", "commit"].map(|it| json!({ "operation": it })).to_vec();
    changes.extend([
        modify("<primitive id='db'/>"),
        modify("<primitive id='db' class='wrong'/>"),
        modify("<nvpair id='db-instance_attributes-passwd' name='shown'/>"),
        modify("<nvpair id='db-instance_attributes-passwd' value='******'/>"),
        modify(
            "<primitive id='loud'><instance_attributes id='i'><nvpair id='n' name='passwd' value='******'/>\
             </instance_attributes></primitive>",
        ),
        json!({ "operation": "delete", "xpath": "//nvpair[@name='enable-acl']" }),
        json!({ "operation": "delete", "xpath": "//acl_permission[@kind='deny']", "delete_all": true }),
        json!({ "operation": "create", "section": "resources", "xml": "<primitive id='db'/>" }),
        json!({ "operation": "replace", "section": "constraints", "xml": "<constraints/>" }),
        json!({ "operation": "patch", "xml": "<diff format='2'/>" }),
    ]);
    changes.iter_mut().for_each(|change| change["dry_run"] = true.into());
    // the warning about an invalid value quotes it
    changes.push(modify(
        "<primitive id='A'><meta_attributes id='m'><nvpair id-ref='db-instance_attributes-target-role'/>\
         </meta_attributes></primitive>",
    ));
    changes.push(json!({ "operation": "delete", "xpath": "//meta_attributes[@id='m']" }));
    changes
}

/// Paths and bodies that try one route.
fn requests_for(host: &Host, method: &str, path: &str) -> Vec<(String, Value)> {
    let get =
        |queries: &[&str]| queries.iter().map(|query| (format!("{path}?{query}"), Value::Null)).collect();
    let post = |bodies: Vec<Value>| bodies.into_iter().map(|body| (path.to_owned(), body)).collect();
    match (method, path) {
        ("get", "/v1/status") => get(&["", "checks=true"]),
        ("get", "/v1/rights" | "/v1/events/stored" | "/v1/events/cluster" | "/v1/attributes") => get(&[""]),
        ("get", "/v1/cib") => get(&["", "section=status", "xpath=//nvpair&no_children=true"]),
        ("get", "/v1/changes") => get(&["", "patches=true"]),
        ("get", "/v1/events") => get(&["after=0&no_follow=true"]),
        ("get", "/v1/agents") => get(&["class=ocf"]),
        ("get", "/v1/agents/metadata") => get(&["agent=ocf:pacemaker:Dummy"]),
        ("get", "/v1/plans/{file}") => vec![(format!("/v1/plans/{}", plan(host)), Value::Null)],
        ("post", "/v1/cib") => post(cib_changes()),
        ("post", "/v1/cib/validate") => {
            let xml = "<nvpair id='loud-instance_attributes-passwd' value='S3CR-tried'/>";
            post(vec![json!({ "operation": "modify", "xml": xml })])
        }
        ("post", "/v1/changes/undo") => {
            post((2..7).map(|it| json!({ "number": it, "dry_run": true })).collect())
        }
        ("post", "/v1/attributes") => {
            post(vec![json!({ "name": "db_password", "node": "node1", "value": "******" })])
        }
        ("post", "/v1/operations") => post(vec![
            json!({ "operation": "cleanup", "resource": "db" }),
            json!({ "operation": "register_fence_device", "device": "extra", "agent": "fence_none", "parameters": { "password": "******" } }),
        ]),
        ("post", "/v1/nodes/ping") => post(vec![json!({ "node": "node1", "timeout_ms": 5000 })]),
        ("post", "/v1/nodes/services") => post(vec![json!({ "node": "node1", "running": true })]),
        ("post", "/v1/mask") => post(vec![json!({ "text": "it said S3CR-new" })]),
        ("post", "/v1/notices") => post(vec![json!({ "text": "a notice" })]),
        ("post", "/v1/checks") => post(vec![json!({ "action": "agents", "subjects": ["db", "loud"] })]),
        ("post", "/v1/database") => {
            post(vec![json!({ "nodes": ["node1"], "job": { "Discover": { "port": null } } })])
        }
        ("post", "/v1/host-jobs") => post(vec![
            json!({ "nodes": ["node1"], "job": { "ListFiles": { "units": ["db"], "nodes": [] } } }),
        ]),
        ("post", "/v1/units") => post(vec![json!({ "unit": "db", "action": "inspect", "nodes": ["node1"] })]),
        // the archive is compressed: the test of the console's routes looks inside
        ("post", "/v1/report") => post(vec![json!({ "from": 2, "to": 1 })]),
        ("post", "/v1/sessions" | "/v1/sessions/end") => post(vec![json!({})]),
        _ => panic!("{method} {path} is a new route: add requests that would reveal a secret through it"),
    }
}

/// Requests for all routes of the OpenAPI description.
fn requests(host: &Host) -> Vec<(String, Value)> {
    let description = json_of(&ask(&host.socket(), "root", "/openapi.json", &Value::Null));
    let mut all = Vec::new();
    for (path, methods) in description["paths"].as_object().unwrap() {
        all.extend(methods.as_object().unwrap().keys().flat_map(|method| requests_for(host, method, path)));
    }
    all
}

fn leaks(socket: &Path, user: &str, requests: &[(String, Value)]) -> Vec<String> {
    let search = |(path, body): &(String, Value)| {
        leak(&format!("{user}: {path} {body}"), &ask(socket, user, path, body), &[MARK, HIDDEN])
    };
    requests.iter().filter_map(search).collect()
}

#[test]
fn no_route_answers_with_a_hidden_value() {
    let host = cluster();
    let requests = requests(&host);
    none_wrong(USERS.iter().flat_map(|user| leaks(&host.socket(), user, &requests)).collect());
    let of_root = leaks(&host.socket(), "root", &requests).concat();
    for route in ["cib?", "cib {", "changes?", "changes/undo", "plans", "attributes", "status", "events?"] {
        assert!(of_root.contains(&format!("root: /v1/{route}")), "the search finds nothing in {route}");
    }
    for user in USERS {
        let report = ask(&host.socket(), user, "/v1/report", &json!({ "from": 2, "to": 1 }));
        assert_eq!(json_of(&report)["code"], "permission-denied", "{user}");
    }
    assert!(of_root.contains("id-ref"), "no warning quotes a value");
    // a reader may only try an upgrade that changes nothing
    assert_eq!(host.run("cibadmin --upgrade --force").code, 0);
    let dry_run =
        ask(&host.socket(), "reader", "/v1/cib", &json!({ "operation": "upgrade", "dry_run": true }));
    assert!(dry_run.contains("readable"), "{dry_run}");
}

#[test]
fn a_remote_node_has_the_permissions_of_its_name() {
    let host = cluster();
    host.tools.write("authkey", "a key for this test");
    let port = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
    let environment = "PCMK_authkey_location=$PWD/authkey PCMK_remote_address=127.0.0.1";
    let _remote =
        Server::start(&host, environment, &format!("remote -p {port} --state-dir $PWD/remote -l remote.log"));
    let socket = host.tools.path("remote/api.sock");
    wait("the remote daemon", || UnixStream::connect(&socket).ok());
    let connect = format!(
        "pcs property set symmetric-cluster=false \
         && pcs resource create far ocf:pacemaker:remote server=127.0.0.1 port={port} --force \
         && pcs constraint location far prefers node1 \
         && cibadmin -C -o acls -X '<acl_target id=\"far\"><role id=\"r-admin\"/></acl_target>'"
    );
    says(&run(&host, &connect), 0, "");
    wait("the connection", || ask(&socket, "root", "/v1/attributes", &Value::Null).find("readable"));
    none_wrong(leaks(&socket, "root", &requests(&host)));
}

#[test]
fn the_xpath_of_a_change_cannot_test_a_hidden_value() {
    let host = cluster();
    for user in USERS {
        for operation in ["create", "modify", "replace", "delete"] {
            let [right, wrong] = [MARK, "wrong"].map(|guess| {
                let xpath = format!("//primitive[.//nvpair[starts-with(@value,'{guess}')]]");
                let change =
                    json!({ "operation": operation, "xpath": xpath, "xml": "<primitive/>", "dry_run": true });
                let answer = json_of(&ask(&host.socket(), user, "/v1/cib", &change));
                (
                    answer["message"].clone(),
                    answer["xml"].as_str().map(|xml| xml.matches("<primitive").count()),
                )
            });
            assert_eq!(right, wrong, "{user}: {operation}");
        }
    }
    says(
        &run(&host, "CIB_user=operator cibadmin --delete-all --force --xpath \"//op[@interval='0s']\""),
        0,
        "",
    );
    assert!(!host.cib().contains("interval=\"0s\"") && host.cib().contains("<op "));
}

#[test]
fn no_console_route_answers_with_a_secret() {
    let host = cluster();
    let plan = plan(&host);
    let routes =
        include_str!("../../../../console/src/data.rs").split('"').filter(|it| it.starts_with("/data/"));
    let wishes = json!([{ "do": "set", "of": "parameters", "id": "db", "values": [["passwd", "******"], ["fake", "1"]] }]);
    let template = format!("rsc_template base ocf:pacemaker:Dummy params passwd={MARK}");
    let mut wrong = Vec::new();
    for user in USERS.into_iter().chain(["root"]) {
        let mut console = Server::start(&host, &format!("CIB_user={user}"), "console --port 0");
        let mut lines = BufReader::new(console.0.stdout.as_mut().unwrap()).lines().map(Result::unwrap);
        let link = lines.find(|line| line.contains("http://")).unwrap();
        let (address, key) = link.trim().trim_start_matches("http://").split_once("/#key=").unwrap();
        let connect = || TcpStream::connect(address).unwrap();
        let session = http(connect(), "/session", &format!("host: {address}"), &json!({ "key": key }));
        let cookie = session.split_once("set-cookie: ").unwrap().1.split(';').next().unwrap();
        let headers = format!(
            "host: {address}\r\ncookie: {cookie}\r\nx-systole-key: {}",
            json_of(&session)["key"].as_str().unwrap()
        );
        let marks: &[&str] = if user == "root" { &[MARK] } else { &[MARK, HIDDEN] };
        for route in routes.clone() {
            let (id, body) = match route {
                // an endless stream of notifications, and this host's list of agents
                "/data/changes" | "/data/agents" => continue,
                "/data/preview" => ("", wishes.clone()),
                "/data/apply" => ("", json!({ "wishes": wishes, "promise": "" })),
                "/data/report/open" => ("", json!({ "from": 0, "to": 4_000_000_000_000_u64 })),
                "/data/report/file" => ("node1/cib.xml", Value::Null),
                "/data/definition" => ("base", json!([{ "do": "write", "text": template }])),
                "/data/resource" => ("db", Value::Null),
                "/data/node" | "/data/loss" => ("node1", Value::Null),
                "/data/version" => ("3", Value::Null),
                "/data/agent" => ("ocf:pacemaker:Dummy", Value::Null),
                "/data/fields" => ("cluster", Value::Null),
                _ => ("", Value::Null),
            };
            let [now, then] = [String::new(), format!("&plan={plan}")]
                .map(|plan| http(connect(), &format!("{route}?id={id}{plan}"), &headers, &body));
            assert!(user != "root" || route == "/data/apply" || now.contains("200 OK"), "{route}: {now}");
            wrong.extend(leak(&format!("{user}: {route}"), &(now + &then), marks));
        }
    }
    none_wrong(wrong);
}
