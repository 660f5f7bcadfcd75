//! Two and three hosts on loopback, each with files of its own.

use super::*;
use crate::fleet::{Fleet, Trouble, first_contact};
use crate::hosts::Host;
use crate::invitation::{Invitation, invite};
use crate::wire::{Answer, File};

struct TestHost {
    name: &'static str,
    places: Places,
    port: u16,
    _root: tempfile::TempDir,
}

/// A host whose service runs until the test ends.
fn host(name: &'static str) -> TestHost {
    let root = tempfile::tempdir().unwrap();
    let places = Places::below(root.path());
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let port = listener.local_addr().unwrap().port();
    Identity::change(&places, |identity| {
        identity.settle(name, "127.0.0.1")?;
        let entry = identity.entry("127.0.0.1", port);
        identity.trust.hosts.add(name, entry);
        Ok(())
    })
    .unwrap();
    let served = places.clone();
    std::thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(async { serve(&served, TcpListener::from_std(listener).unwrap()).await })
    });
    TestHost { name, places, port, _root: root }
}

impl TestHost {
    fn identity(&self) -> Identity {
        Identity::load(&self.places).unwrap()
    }

    fn entry(&self) -> Host {
        self.identity().entry("127.0.0.1", self.port)
    }

    fn invite(&self) -> Invitation {
        invite(&self.places, &self.identity(), 60_000).unwrap()
    }

    fn enter(&self, invitation: &Invitation) -> Result<Answer, Trouble> {
        let request = Request::Enter {
            secret: invitation.secret.clone(),
            name: self.name.to_owned(),
            host: self.entry(),
        };
        first_contact("127.0.0.1", invitation.port, &invitation.fingerprint, &request)
    }

    fn join(&self, invitation: &Invitation) {
        let Ok(Answer::Trust(trust)) = self.enter(invitation) else { panic!("{} is not let in", self.name) };
        Identity::change(&self.places, |identity| identity.adopt(trust, self.name)).unwrap();
    }

    fn set_nodes(&self, names: &[&str]) {
        let nodes: String = names.iter().map(|name| format!("node {{\nring0_addr: {name}\n}}\n")).collect();
        crate::files::replace(
            &self.places.corosync_conf(),
            format!("nodelist {{\n{nodes}}}\n").as_bytes(),
            0o644,
            None,
        )
        .unwrap();
    }

    /// What follows the right password.
    fn log_in_to(&self, other: &TestHost, is_node: bool) {
        let (caller, name, address) = (self.name.to_owned(), other.name.to_owned(), "127.0.0.1".to_owned());
        let meeting = wire::Meeting { caller, is_node, trust: self.identity().trust, name, address };
        let answer = operations::trust::meet(&other.places, meeting).unwrap();
        Identity::change(&self.places, |identity| crate::enrol::take(identity, answer)).unwrap();
        fleet::spread(&self.places).unwrap();
    }

    fn ask(&self, host: &str, request: Request) -> Result<Answer, Trouble> {
        Fleet::open(&self.places).unwrap().ask(host, &request)
    }
}

fn reason(answer: Result<Answer, Trouble>) -> Option<Reason> {
    match answer {
        Err(Trouble::Refused(refusal)) => Some(refusal.reason),
        _ => None,
    }
}

#[test]
fn an_invitation_makes_hosts_that_trust_each_other() {
    let (a, b, c) = (host("a"), host("b"), host("c"));
    let first = a.invite();
    b.join(&first);
    assert_eq!(reason(c.enter(&first)), Some(Reason::Denied), "it works once");
    // b may invite as well, and a hears of it
    c.join(&b.invite());
    assert_eq!(a.identity().hosts().names(), ["a", "b", "c"]);
    let put =
        |text: &str, replaces| Request::Put { file: File::CorosyncConf, content: text.into(), replaces };
    assert!(c.ask("a", put("one", None)).is_ok());
    assert_eq!(reason(b.ask("a", put("two", Some("0".to_owned())))), Some(Reason::Changed));
    assert_eq!(std::fs::read_to_string(a.places.corosync_conf()).unwrap(), "one");
}

#[test]
fn a_login_never_parts_a_node_from_its_cluster() {
    let all = ["a", "b", "c", "d", "e"].map(host);
    let [a, b, c, d, outsider] = &all;
    for (first, second) in [(a, b), (c, d)] {
        second.join(&first.invite());
        [first, second].iter().for_each(|node| node.set_nodes(&[first.name, second.name]));
    }
    outsider.log_in_to(a, false);
    assert!(b.ask("a", Request::Fetch).is_ok() && outsider.ask("b", Request::Fetch).is_ok());
    a.log_in_to(c, true);
    for (one, other) in all.iter().flat_map(|one| all.iter().map(move |other| (one, other))) {
        assert!(one.ask(other.name, Request::Fetch).is_ok(), "{} to {}", one.name, other.name);
    }
}

#[test]
fn a_removed_host_is_refused_at_once_and_everywhere() {
    let (a, b, c) = (host("a"), host("b"), host("c"));
    b.join(&a.invite());
    c.join(&a.invite());
    crate::cluster::forget(&a.places, "c").unwrap();
    for (other, node, refusal) in [(&a, "a", Reason::Removed), (&b, "c", Reason::Unknown)] {
        assert_eq!(reason(c.ask(other.name, Request::Fetch)), Some(Reason::Unknown), "there is no cluster");
        other.set_nodes(&[node]);
        assert_eq!(reason(c.ask(other.name, Request::Fetch)), Some(refusal), "with node {node}");
    }
}

struct Silent;

impl crate::plan::Voice for Silent {
    fn begin(&mut self, _: &crate::plan::Step) {}
    fn done(&mut self, _: &crate::plan::Step, _: &str) {}
    fn note(&mut self, _: &str, _: &str) {}
}

#[test]
fn a_removed_remote_node_is_refused_everywhere() {
    let (a, b, remote) = (host("a"), host("b"), host("remote"));
    b.join(&a.invite());
    remote.join(&a.invite());
    // it does not answer, so nothing is stopped on this machine
    let closed = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
    Identity::change(&a.places, |identity| {
        identity.trust.hosts.add("remote", Host { port: closed, ..remote.entry() });
        Ok(())
    })
    .unwrap();
    assert!(remote.ask("b", Request::Fetch).is_ok());
    let (places, voice) = (&a.places, &mut Silent);
    let mut command =
        crate::cluster::Command { places, voice, force: false, skip_offline: true, dry_run: false };
    command.release_remote("remote").unwrap();
    for node in [&a, &b] {
        assert_eq!(reason(remote.ask(node.name, Request::Fetch)), Some(Reason::Unknown));
        assert!(crate::identity::known_address(&node.places, "remote").is_some(), "it can be added again");
    }
    assert!(crate::cluster::forget(&a.places, "remote").unwrap());
    assert_eq!(crate::identity::known_address(&b.places, "remote"), None);
}

#[test]
fn who_is_not_known_may_only_knock_and_not_often() {
    let (a, b) = (host("a"), host("b"));
    let invitation = a.invite();
    let fetch = Request::Fetch;
    let stranger = first_contact("127.0.0.1", a.port, &invitation.fingerprint, &fetch);
    assert_eq!(reason(stranger), Some(Reason::Unknown));
    let other = Invitation { fingerprint: b.identity().fingerprint(), ..invitation.clone() };
    assert!(matches!(b.enter(&other), Err(Trouble::Stranger(_))), "another authority than the expected one");
    let wrong = Invitation { secret: [0; 16].into(), ..invitation.clone() };
    for _ in 0..5 {
        assert_eq!(reason(b.enter(&wrong)), Some(Reason::Denied));
    }
    let Err(Trouble::Refused(refusal)) = b.enter(&invitation) else { panic!("it was let in") };
    assert!(refusal.text.contains("try again in"), "{}", refusal.text);
}

#[test]
fn nobody_there_is_told_from_nobody_listening() {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    drop(listener);
    assert!(matches!(crate::fleet::look("127.0.0.1", port), Err(Trouble::NoService(..))));
    assert!(matches!(crate::fleet::look("no such host", port), Err(Trouble::NoAddress(_))));
}

#[test]
fn only_a_member_may_copy_files_or_read_the_receivers() {
    use crate::{notify, sync};
    let (a, b, guest) = (host("a"), host("b"), host("guest"));
    b.join(&a.invite());
    let set_nodes = |address: &str| {
        let text = format!(
            "nodelist {{\nnode {{\nname: a\nring0_addr: 127.0.0.1\n}}\nnode {{\nname: b\nring0_addr: {address}\n}}\n}}\n"
        );
        crate::files::replace(&a.places.corosync_conf(), text.as_bytes(), 0o644, None).unwrap();
    };
    set_nodes("127.0.0.1");
    guest.log_in_to(&a, false);
    let receivers = || Request::Notify(notify::Job::Configure(notify::Receivers::default()));
    let approve = || Request::Sync(sync::Job::Approve { subject: None, paths: ["/etc/a".into()].into() });
    assert!(guest.ask("a", Request::Fetch).is_ok(), "the login has worked");
    assert_eq!([receivers(), approve()].map(|it| reason(guest.ask("a", it))), [Some(Reason::Denied); 2]);
    assert!(b.ask("a", receivers()).is_ok());
    assert_eq!(reason(b.ask("a", approve())), Some(Reason::Failed), "no running cluster vouches for it");
    // a host that has only taken the name of a node
    set_nodes("127.0.0.2");
    assert_eq!([receivers(), approve()].map(|it| reason(b.ask("a", it))), [Some(Reason::Denied); 2]);
}
