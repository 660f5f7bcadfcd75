//! Users of all kinds at a daemon's socket, as the kernel tells them apart: what they may do, and that none of them keeps
//! others out. Needs root, who alone can be anybody, and perl.

use std::io::Read;
use std::os::unix::fs::PermissionsExt;
use std::process::Stdio;

use super::*;

/// Nobody's number on every Linux.
const NOBODY: &str = "65534";

/// Opens many connections and says the same on each of them, again and again if it is told to.
const CROWD: &str = r#"
$| = 1; $SIG{PIPE} = "IGNORE";
my ($socket, $path, $again) = @ARGV;
my @all = map { IO::Socket::UNIX->new(Peer => $socket) } 1..300;
while (1) {
    if ($path) { for my $one (@all) { syswrite($one, "GET $path HTTP/1.1\r\nhost: x\r\n\r\n") if $one } }
    print "here\n";
    sleep($again ? 1 : 1000);
}"#;

/// Says one thing and prints the answer.
const ASK: &str = r#"
my ($socket, $method, $path, $body) = @ARGV;
my $one = IO::Socket::UNIX->new(Peer => $socket) or die;
my $length = length $body;
print $one "$method $path HTTP/1.1\r\nhost: x\r\nconnection: close\r\ncontent-length: $length\r\n\r\n$body";
print while <$one>;"#;

/// A program as a user of this number and group.
fn as_user(user: &str, group: &str, program: &str, arguments: &[&str]) -> Command {
    let mut command = Command::new("setpriv");
    command.arg(format!("--reuid={user}")).arg(format!("--regid={group}")).arg("--clear-groups");
    command.args(["perl", "-MIO::Socket::UNIX", "-e", program]).args(arguments).stdout(Stdio::piped());
    command
}

/// The number of the group whose members may use the cluster, or why tests cannot act as other users here.
pub fn members() -> Result<String, String> {
    harness::as_root()?;
    let perl = Command::new("perl").args(["-MIO::Socket::UNIX", "-e", "1"]).stderr(Stdio::null()).status();
    let groups = std::fs::read_to_string("/etc/group").unwrap_or_default();
    let group = groups.lines().find_map(|line| line.strip_prefix("haclient:")?.split(':').nth(1));
    group
        .filter(|_| perl.is_ok_and(|status| status.success()))
        .map(str::to_owned)
        .ok_or_else(|| "needs perl and the group haclient".to_owned())
}

/// A node whose socket all users can reach.
fn open_node() -> (Cluster, String) {
    let cluster = Cluster::new(1);
    cluster.settle(&[1]);
    for folder in [cluster.directory.path().to_owned(), cluster.state(1)] {
        std::fs::set_permissions(folder, std::fs::Permissions::from_mode(0o755)).unwrap();
    }
    let socket = cluster.state(1).join("api.sock").display().to_string();
    (cluster, socket)
}

/// Goes with the test, however that ends.
struct Crowd(Child);

impl Crowd {
    fn of(mut command: Command) -> Crowd {
        let mut crowd = Crowd(command.stderr(Stdio::null()).spawn().unwrap());
        let mut said = [0; 5];
        crowd.0.stdout.as_mut().unwrap().read_exact(&mut said).unwrap();
        crowd
    }
}

impl Drop for Crowd {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Stands in for PAM, which the daemon asks in a process of its own.
pub fn check_password() {
    let mut asked = String::new();
    std::io::stdin().read_to_string(&mut asked).unwrap();
    match asked.as_str() {
        "alice\0right" => println!("users\nhaclient"),
        "carol\0right" => println!("users"),
        _ => std::process::exit(1),
    }
}

/// A password opens a session of a member; its requests are his, and end with it.
pub fn who_signs_in_is_that_user() {
    let (cluster, socket) = open_node();
    let mut client = cluster.client(1);
    let who = |user: &str, password: &str| api::SignIn {
        user: user.to_owned(),
        password: password.to_owned(),
        from: Some("192.0.2.7".to_owned()),
    };
    for (user, password) in
        [("alice", "wrong"), ("carol", "right"), ("root", "right"), ("", ""), ("alice\0", "x")]
    {
        let refused = client.sign_in(&who(user, password)).unwrap_err();
        assert!(
            matches!(&refused, Error::Refused(problem) if problem.code == "permission-denied"),
            "{refused}"
        );
    }
    let session = client.sign_in(&who("alice", "right")).unwrap();
    let mut alice = Client::connect(&socket).unwrap();
    alice.set_session(&session.key);
    let change =
        AttributeChange { name: "x".to_owned(), value: Some("1".to_owned()), ..AttributeChange::default() };
    alice.change_attribute(&change).unwrap();
    let events = client.events(&EventQuery { after: Some(0), no_follow: true }).unwrap();
    assert!(events.flatten().any(|event| event.message.contains("alice")), "the journal names her");
    alice.sign_out().unwrap();
    assert!(matches!(alice.status(), Err(Error::Refused(problem)) if problem.code == "signed-out"));
}

/// Users who may not use the cluster may knock, and knock, and keep nobody out who may.
pub fn strangers_keep_nobody_out(_group: String) {
    let (cluster, socket) = open_node();
    let _crowd = Crowd::of(as_user(NOBODY, NOBODY, CROWD, &[&socket, "/v1/status", "again"]));
    for _ in 0..20 {
        cluster.client(1).status().unwrap();
    }
}

/// One who may use it takes what is his, whether he follows the journal, asks all the time or says nothing.
pub fn a_user_with_many_connections_keeps_nobody_out(group: String) {
    let (cluster, socket) = open_node();
    for (path, again) in [("/v1/events?after=0", ""), ("/v1/status", "again"), ("", "")] {
        let _crowd = Crowd::of(as_user(NOBODY, &group, CROWD, &[&socket, path, again]));
        for _ in 0..20 {
            cluster.client(1).status().unwrap();
        }
        // another member, too
        assert!(ask(&socket, "5", &group, ("GET", "/v1/status", "")).contains("200 OK"), "{path}");
        let more = ask(&socket, NOBODY, &group, ("GET", "/v1/status", ""));
        assert!(more.is_empty() || more.contains("503") && more.contains("too many connections"), "{more}");
    }
}

fn ask(socket: &str, user: &str, group: &str, (method, path, body): (&str, &str, &str)) -> String {
    let output = as_user(user, group, ASK, &[socket, method, path, body]).output().unwrap();
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// Access control with a user `nobody` whose role may only read what is given.
fn control(client: &mut Client, xpath: &str) {
    let lists = format!(
        r#"<configuration><crm_config><cluster_property_set id="cib-bootstrap-options">
        <nvpair id="acl" name="enable-acl" value="true"/></cluster_property_set></crm_config>
        <acls><acl_role id="eyes"><acl_permission id="eyes-1" kind="read" xpath="{xpath}"/></acl_role>
        <acl_target id="nobody"><role id="eyes"/></acl_target></acls></configuration>"#
    );
    let mut change = CibChange::new(CibOperation::Modify);
    (change.xml, change.allow_create) = (Some(lists), true);
    client.change_cib(&change).unwrap();
}

/// Reading, and changing.
const READING: [(&str, &str, &str); 6] = [
    ("GET", "/v1/cib", ""),
    ("GET", "/v1/status", ""),
    ("GET", "/v1/events?after=0&no_follow=true", ""),
    ("GET", "/v1/attributes", ""),
    ("GET", "/v1/agents", ""),
    ("GET", "/v1/agents/metadata?agent=ocf:pacemaker:Dummy", ""),
];

const CHANGING: [(&str, &str, &str); 20] = [
    (
        "POST",
        "/v1/cib",
        r#"{"operation":"create","section":"resources","xml":"<primitive id='p' class='lsb' type='p'/>"}"#,
    ),
    ("POST", "/v1/cib", r#"{"operation":"bump"}"#),
    ("POST", "/v1/attributes", r#"{"name":"terminate","value":"true"}"#),
    ("POST", "/v1/attributes", r#"{"name":"terminate","value":"true","private":true}"#),
    ("POST", "/v1/operations", r#"{"operation":"cleanup"}"#),
    ("POST", "/v1/operations", r#"{"operation":"refresh"}"#),
    ("POST", "/v1/operations", r#"{"operation":"fail","resource":"a","node":"node1"}"#),
    ("POST", "/v1/operations", r#"{"operation":"standby","on":true}"#),
    ("POST", "/v1/operations", r#"{"operation":"standby","on":true,"until_restart":true}"#),
    ("POST", "/v1/operations", r#"{"operation":"maintenance","node":"node1","on":true}"#),
    ("POST", "/v1/operations", r#"{"operation":"maintenance","on":true}"#),
    ("POST", "/v1/operations", r#"{"operation":"shutdown"}"#),
    ("POST", "/v1/operations", r#"{"operation":"fence","node":"node1","action":"off"}"#),
    ("POST", "/v1/operations", r#"{"operation":"confirm_fenced","node":"node1"}"#),
    ("POST", "/v1/operations", r#"{"operation":"forget_fencing"}"#),
    ("POST", "/v1/operations", r#"{"operation":"register_fence_device","device":"d","agent":"x"}"#),
    ("POST", "/v1/operations", r#"{"operation":"deregister_fence_device","device":"d"}"#),
    ("POST", "/v1/operations", r#"{"operation":"deregister_fence_level","target":"n","level":1}"#),
    ("POST", "/v1/operations", r#"{"operation":"ticket","ticket":"t","granted":true}"#),
    ("POST", "/v1/operations", r#"{"operation":"remove_node","node":"node2"}"#),
];

/// What each request takes is tested in the simulator; here, that the kernel's word for who asks gets there.
pub fn users_may_do_what_their_roles_say(group: String) {
    let (cluster, socket) = open_node();
    control(&mut cluster.client(1), "/cib");
    let before = cluster.client(1).cib(&CibQuery::default()).unwrap();
    for request in READING.into_iter().chain(CHANGING) {
        let outsider = ask(&socket, NOBODY, NOBODY, request);
        assert!(outsider.contains("403 Forbidden"), "{request:?}: {outsider}");
        let reader = ask(&socket, NOBODY, &group, request);
        let expected = if request.0 == "GET" { "200 OK" } else { "403 Forbidden" };
        assert!(reader.contains(expected), "{request:?}: {reader}");
    }
    assert_eq!(cluster.client(1).cib(&CibQuery::default()).unwrap(), before);
    assert!(ask(&socket, NOBODY, NOBODY, ("GET", "/openapi.json", "")).contains("200 OK"));
    // root may do everything, and is named
    let standby = ("POST", "/v1/operations", r#"{"operation":"standby","on":true,"until_restart":true}"#);
    assert!(ask(&socket, "0", "0", standby).contains("200 OK"));
    let events = cluster.client(1).events(&EventQuery { after: Some(0), no_follow: true }).unwrap();
    let messages: Vec<String> = events.map(|event| event.unwrap().message).collect();
    assert!(
        messages.iter().any(|text| text.starts_with("standby of node1, requested by root")),
        "{messages:#?}"
    );
}

/// Names, values and reasons are not told by way of the journal to who may not read them.
pub fn the_journal_hides_what_the_cib_hides(group: String) {
    let (cluster, socket) = open_node();
    let mut client = cluster.client(1);
    let set = |client: &mut Client, name: &str, value: &str| {
        let (name, value) = (name.to_owned(), Some(value.to_owned()));
        client.change_attribute(&AttributeChange { name, value, ..Default::default() }).unwrap();
    };
    set(&mut client, "open", "seen-by-all");
    set(&mut client, "hidden", "seen-by-few");
    let journal = || ask(&socket, NOBODY, &group, ("GET", "/v1/events?after=0&no_follow=true", ""));
    assert!(journal().contains("seen-by-few"), "without access control a member reads everything");
    control(&mut client, "//node_state//nvpair[@name='open']");
    let seen = journal();
    assert!(seen.contains("seen-by-all") && !seen.contains("seen-by-few"), "{seen}");
    assert!(!seen.contains("members: node1") && !seen.contains("by root"), "{seen}");
    control(&mut client, "/cib");
    assert!(journal().contains("seen-by-few"));
}
