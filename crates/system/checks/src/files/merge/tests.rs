//! Three hosts that edit, sync and compare one file. `@` in a text is the host's number.

use proptest::prelude::*;

use super::*;
use crate::config::Filter;
use crate::files::record::Sent;

const LIST: &str = "server node1 10.0.0.1\nserver node2 10.0.0.2 backup\n";
const SWAPPED: &str = "server node1 10.0.0.1 backup\nserver node2 10.0.0.2\n";

#[derive(Clone, Debug, PartialEq)]
struct Host {
    words: Vec<String>,
    text: String,
    record: Option<FileRecord>,
    is_absent: bool,
}

#[derive(Debug)]
struct Cluster {
    hosts: Vec<Host>,
    syncs: usize,
    /// Of the last sync.
    warnings: Vec<String>,
}

impl Cluster {
    fn of(texts: &[&str]) -> Cluster {
        let host = |(text, number): (&&str, usize)| Host {
            words: vec![format!("node{number}"), format!("10.0.0.{number}"), "172.17.0.1".to_owned()],
            text: text.replace('@', &number.to_string()),
            record: None,
            is_absent: false,
        };
        Cluster { hosts: texts.iter().zip(1..).map(host).collect(), syncs: 0, warnings: Vec::new() }
    }

    /// After a sync that has recorded the differences.
    fn recorded(texts: &[&str]) -> Cluster {
        let mut cluster = Cluster::of(texts);
        let before = cluster.texts();
        cluster.sync(0, Some(Answer::Keep)).unwrap();
        assert_eq!(cluster.texts(), before);
        cluster
    }

    fn nodes(&self) -> Vec<String> {
        self.hosts.iter().map(|it| it.words[0].clone()).collect()
    }

    fn texts(&self) -> Vec<String> {
        self.hosts.iter().map(|it| it.text.clone()).collect()
    }

    fn edit(&mut self, host: usize, old: &str, new: &str) {
        assert!(self.hosts[host].text.contains(old));
        self.hosts[host].text = self.hosts[host].text.replace(old, new);
    }

    /// The error has the lines in question, as `SENDER'S | RECEIVER'S`.
    fn sync(&mut self, from: usize, answer: Option<Answer>) -> Result<(), Vec<String>> {
        fn side(host: &Host) -> Side<'_> {
            Side { content: host.text.as_bytes(), words: &host.words, record: host.record.as_ref() }
        }
        let present = Vec::from_iter((0..self.hosts.len()).filter(|it| !self.hosts[*it].is_absent));
        let hosts = lines::host_words(
            &self.nodes(),
            &Vec::from_iter(present.iter().map(|it| &self.hosts[*it].words[..])),
        );
        let sender = side(&self.hosts[from]);
        let ignored = ["id".to_owned()];
        let sent = Sent::of(sender.content, sender.record, &hosts, &ignored);
        let mut results = Vec::new();
        for receiver in present.iter().map(|it| side(&self.hosts[*it])) {
            let merged = match receiver.content == sender.content {
                true => Ok(Merged {
                    content: sender.content.to_vec(),
                    layout: sent.exact_copy(),
                    ..Merged::default()
                }),
                false => Merge { sender, receiver, hosts: &hosts, ignored: &ignored, answer }.run(),
            };
            let text = |it: Option<Quote>| it.map(|it| it.text).unwrap_or_default();
            let shown = |it: Question| format!("{} | {}", text(it.sender), text(it.receiver));
            results.push(merged.map_err(|all| Vec::from_iter(all.into_iter().map(shown)))?);
        }
        self.syncs += 1;
        let layouts = Vec::from_iter(results.iter().map(|it| it.layout.clone()));
        let records = sent.records(&layouts, present.len() == self.hosts.len(), &self.syncs.to_string());
        self.warnings = results.iter().flat_map(|it| &it.with_address).map(|it| it.text.clone()).collect();
        for ((at, merged), record) in present.into_iter().zip(results).zip(records) {
            self.hosts[at].text = String::from_utf8(merged.content).unwrap();
            self.hosts[at].record = Some(record);
        }
        Ok(())
    }

    /// What `verify` says.
    fn is_same(&self) -> bool {
        let versions = |host: &Host| {
            let filter = Filter::new(&host.words[0], &self.nodes(), &host.words[1..], Default::default());
            filter.with_records(&[(host.text.as_bytes(), host.record.as_ref())], &["id".to_owned()])
        };
        self.hosts.iter().all(|it| view::health::files::is_same(&versions(it), &versions(&self.hosts[0])))
    }
}

#[test]
fn an_edit_of_a_shared_line_is_copied_from_any_host() {
    let by_address =
        ["server 10.0.0.1;\nserver 10.0.0.2 down;\n", "server 10.0.0.1 down;\nserver 10.0.0.2;\n"];
    for [before, after] in [
        [LIST, SWAPPED],
        by_address,
        ["primary node2\n", "primary node1\n"],
        ["primary node1\nstandby node2\n", "primary node2\nstandby node1\n"],
        ["server node1\nserver node2\n", "server node2\nserver node1\n"],
        ["allow node2\nsize 1\n", "size 1\n"],
    ] {
        for from in 0..3 {
            let mut cluster = Cluster::recorded(&[before; 3]);
            cluster.hosts[from].text = after.to_owned();
            assert!(!cluster.is_same(), "{after}");
            cluster.sync(from, None).unwrap();
            assert_eq!(cluster.texts(), [after; 3]);
            assert!(cluster.is_same());
        }
    }
}

#[test]
fn without_a_record_a_file_that_names_both_hosts_needs_an_answer() {
    for [new, old] in [
        [SWAPPED, LIST],
        ["src node1\npeer node2\n", "src node2\npeer node1\n"],
        ["server node1\nserver node2\n", "server node2\nserver node1\n"],
        ["server node1\n", "server node1 down\nserver node2\n"],
        ["server node1\nserver node2 down\n", "server node2\nserver node1 x\n"],
    ] {
        for (answer, wanted) in [(Answer::Keep, old), (Answer::Replace, new)] {
            let mut cluster = Cluster::of(&[new, old]);
            assert!(!cluster.is_same() && cluster.sync(0, None).is_err(), "{new}");
            cluster.sync(0, Some(answer)).unwrap();
            cluster.sync(1, None).unwrap();
            assert_eq!(cluster.texts(), [new, wanted]);
            assert!(cluster.is_same());
        }
    }
    let questions = Cluster::of(&["a\npeer node2\n", "peer node1\n"]).sync(0, None).unwrap_err();
    assert_eq!(questions, ["peer node2 | peer node1"]);
}

#[test]
fn without_a_record_a_file_that_names_only_its_host_keeps_those_lines() {
    let old = "id=2\nname = node2.lan\nsize=1\nbind 10.0.0.2:80\ngateway 172.17.0.1\n";
    let mut cluster = Cluster::of(&["name = node1.lan\nid=1\nsize=9\nbind 10.0.0.1:80", old]);
    cluster.sync(0, None).unwrap();
    assert_eq!(cluster.hosts[1].text, "name = node2.lan\nid=2\nsize=9\nbind 10.0.0.2:80");
    assert!(cluster.warnings.is_empty());
    for new in ["bind 10.0.0.1:81\n", "bind *:80\n"] {
        assert!(Cluster::of(&[new, "bind 10.0.0.2:80\n"]).sync(0, None).is_err());
    }
}

#[test]
fn without_a_record_a_list_can_grow() {
    let mut cluster = Cluster::of(&[&format!("server node3\n{LIST}"), LIST]);
    cluster.sync(0, None).unwrap();
    assert_eq!(cluster.hosts[1].text, cluster.hosts[0].text);
}

#[test]
fn a_sender_without_a_record_does_not_have_a_shared_line_kept() {
    let mut cluster = Cluster::recorded(&["primary node2\n"; 2]);
    cluster.hosts[0].record = None;
    cluster.edit(0, "node2", "node1");
    assert_eq!(cluster.sync(0, None).unwrap_err(), ["primary node1 | primary node2"]);
}

#[test]
fn an_edit_of_an_own_line_waits_for_the_same_edit_there() {
    let mut cluster = Cluster::recorded(&[&format!("{LIST}bind 10.0.0.@:80\n")[..]; 3]);
    cluster.edit(0, ":80", ":81");
    assert!(!cluster.is_same());
    assert_eq!(cluster.sync(0, None).unwrap_err(), ["bind 10.0.0.1:81 | bind 10.0.0.2:80"]);
    cluster.edit(1, ":80", ":81");
    cluster.hosts[2].is_absent = true;
    cluster.sync(0, None).unwrap();
    cluster.hosts[2].is_absent = false;
    assert!(!cluster.is_same());
    assert_eq!(cluster.sync(1, None).unwrap_err(), ["bind 10.0.0.2:81 | bind 10.0.0.3:80"]);
    assert_eq!(cluster.sync(2, None).unwrap_err(), ["bind 10.0.0.3:80 | bind 10.0.0.1:81"]);
    cluster.edit(2, ":80", ":81");
    cluster.sync(1, None).unwrap();
    assert_eq!(cluster.texts(), Cluster::of(&[&format!("{LIST}bind 10.0.0.@:81\n")[..]; 3]).texts());
    assert!(cluster.is_same());
}

#[test]
fn an_answer_leaves_the_recorded_lines_alone() {
    for (answer, port) in [(Answer::Keep, "node2:80"), (Answer::Replace, "node1:81")] {
        let mut cluster = Cluster::recorded(&[&format!("{LIST}name node@\nbind node@:80\n")[..]; 2]);
        cluster.hosts[0].text = format!("{SWAPPED}name node1\nbind node1:81\n");
        cluster.sync(0, Some(answer)).unwrap();
        assert_eq!(cluster.hosts[1].text, format!("{SWAPPED}name node2\nbind {port}\n"));
    }
}

#[test]
fn three_hosts_keep_their_peers_while_one_is_absent() {
    let mut cluster =
        Cluster::recorded(&["a 1\npeer 10.0.0.3\n", "a 1\npeer 10.0.0.3\n", "a 1\npeer 10.0.0.1\n"]);
    cluster.hosts[2].is_absent = true;
    cluster.edit(1, "a 1", "a 2");
    cluster.sync(1, None).unwrap();
    cluster.hosts[2].is_absent = false;
    cluster.sync(0, None).unwrap();
    assert_eq!(cluster.texts(), ["a 2\npeer 10.0.0.3\n", "a 2\npeer 10.0.0.3\n", "a 2\npeer 10.0.0.1\n"]);
    assert!(cluster.is_same());
}

#[test]
fn a_replaced_host_does_not_get_the_senders_own_line() {
    let mut cluster = Cluster::recorded(&[&format!("{LIST}name node@\n")[..]; 2]);
    cluster.hosts[1].record = None;
    cluster.hosts[1].text = "default\n".to_owned();
    assert_eq!(cluster.sync(0, None).unwrap_err(), ["name node1 | "]);
    cluster.edit(1, "default", "name node2");
    cluster.sync(0, None).unwrap();
    assert_eq!(cluster.hosts[1].text, format!("{LIST}name node2\n"));
}

#[test]
fn a_line_that_only_one_host_has_stays_in_its_section() {
    let text = "a {\n x\n}\nb {\n x\n}\n";
    let mut cluster = Cluster::recorded(&[text, "a {\n x\n}\nb {\n x\n bind node2\n}\n", text]);
    cluster.edit(0, "b {", "c {\n x\n}\nb {\n y");
    cluster.sync(0, None).unwrap();
    cluster.sync(1, None).unwrap();
    assert_eq!(cluster.hosts[1].text, "a {\n x\n}\nc {\n x\n}\nb {\n y\n x\n bind node2\n}\n");
    assert!(cluster.is_same() && !cluster.hosts[2].text.contains("bind"));
}

#[test]
fn a_new_line_with_the_senders_address_gets_a_warning() {
    let mut cluster = Cluster::recorded(&[LIST; 2]);
    cluster.hosts[0].text = format!("{SWAPPED}bind 10.0.0.1:8404\n# 10.0.0.1\nallow 10.0.0.11 172.17.0.1\n");
    cluster.sync(0, None).unwrap();
    assert_eq!(cluster.warnings, ["bind 10.0.0.1:8404"]);
    cluster.edit(1, "1:8404", "2:8404");
    assert!(!cluster.is_same() && cluster.sync(0, None).is_err());
    cluster.sync(0, Some(Answer::Keep)).unwrap();
    assert!(cluster.is_same() && cluster.warnings.is_empty() && cluster.hosts[1].text.contains("2:8404"));
}

fn merged(new: &[u8], old: &[u8]) -> Vec<u8> {
    let [first, second] = [["node1".to_owned()], ["node2".to_owned()]];
    let merge = Merge {
        sender: Side { content: new, words: &first, record: None },
        receiver: Side { content: old, words: &second, record: None },
        hosts: &lines::host_words(&[], &[&first, &second]),
        ignored: &["id".to_owned()],
        answer: None,
    };
    merge.run().unwrap().content
}

#[test]
fn ignored_lines_are_neither_repeated_nor_lost_nor_copied() {
    assert_eq!(merged(b"id a\nid b\nsize=9\n", b"id c\nid d\nsize=1\n"), b"id c\nid d\nsize=9\n");
    assert_eq!(merged(b"[a]\n[b]\nsize=9\n", b"[a]\n\nid=2\n[b]\n"), b"[a]\nid=2\n[b]\nsize=9\n");
    assert_eq!(merged(b"id=1\nsize=9\n", b"size=1\n"), b"size=9\n");
    assert_eq!(merged(b"id node1,node2\n", b"id node2,node1\n"), b"id node2,node1\n");
}

#[test]
fn a_kept_line_fits_the_senders_file() {
    assert_eq!(
        merged(b"a:\r\n    name: node1\r\nb", b"a:\n  name: node2\nb\nid 2"),
        b"a:\r\n    name: node2\r\nb\r\nid 2\r\n"
    );
    assert_eq!(
        merged(b"\xef\xbb\xbfid=1\n# caf\xe9\nname node1", b"id=2\r\nname node2\r\n"),
        b"\xef\xbb\xbfid=2\n# caf\xe9\nname node2"
    );
    assert_eq!(merged(b"\0\nname node1\n", b"\0\nname node2\n"), b"\0\nname node1\n");
}

#[test]
fn the_first_format_of_the_record_is_read() {
    let stored = r#"{"files": {"/etc/a.conf": {"digest": "of a later release", "empty_slots": ["1:2:0"],
        "lines": [{"digest": "65f9fe43d64d73bfae9e6a66", "slot": "1:0"}, {"digest": "39eae1f083b225e6900b3ace"}]}}}"#;
    let record: crate::files::record::Record = serde_json::from_str(stored).unwrap();
    let file = record.files.values().next();
    let marks = crate::files::record::marks(file, &lines::split(b"peer  node2\r\nmember node1\nnew node1\n"));
    assert_eq!(format!("{marks:?}"), r#"[Own("1:0"), Shared, Unrecorded]"#);
    assert_eq!(file.unwrap().empty_slots.len(), 1);
}

/// Shared lines that look like own ones, and like each other's mirror images.
fn shared_lines() -> impl Strategy<Value = Vec<String>> {
    prop::collection::vec("(server|bind|size) (node[123]|10\\.0\\.0\\.[123]|9)( backup)?", 0..6)
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: prop::test_runner::RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn recorded_hosts_get_every_edit_and_keep_their_own_lines(
        first in shared_lines(),
        edits in prop::collection::vec((0..3usize, 0..5usize, shared_lines(), 0..7usize), 1..6),
        ending in "\r?\n",
    ) {
        let file = |shared: &[String], place: usize| {
            let mut all = shared.to_vec();
            all.insert(place.min(all.len()), "bind 10.0.0.@:80".to_owned());
            Cluster::of(&[&(all.join(&ending) + &ending)[..]; 3]).texts()
        };
        let mut cluster = Cluster::recorded(&Vec::from_iter(file(&first, 0).iter().map(String::as_str)));
        let mut was_anyone_absent = false;
        for (from, absent, shared, place) in edits {
            let mut wanted = file(&shared, place);
            cluster.hosts[from].text = wanted[from].clone();
            for (at, host) in cluster.hosts.iter_mut().enumerate() {
                host.is_absent = at == absent && at != from;
                if host.is_absent {
                    wanted[at] = host.text.clone();
                }
            }
            let is_complete = cluster.hosts.iter().all(|it| !it.is_absent);
            // a line with an absent host's address is not recorded, so its next edit may need an answer
            if cluster.sync(from, None).is_err() {
                prop_assert!(was_anyone_absent);
                cluster.sync(from, Some(Answer::Replace)).unwrap();
            }
            prop_assert_eq!(cluster.texts(), wanted);
            prop_assert!(cluster.is_same() || !is_complete);
            was_anyone_absent |= !is_complete;
        }
    }

    #[test]
    fn without_a_record_a_list_is_copied_exactly_or_refused(new in shared_lines(), old in shared_lines()) {
        let [new, old] = [new, old].map(|it| format!("members node1,node2\n{}\n", it.join("\n")));
        let mut cluster = Cluster::of(&[&new, &old, &new]);
        if cluster.sync(0, None).is_err() {
            cluster.sync(0, Some(Answer::Replace)).unwrap();
        }
        prop_assert_eq!(cluster.texts(), [new.clone(), new.clone(), new]);
    }

    #[test]
    fn any_bytes_are_merged_with_themselves_unchanged(content in prop::collection::vec(prop::sample::select(&b"id node1\r\n\n#=\"\xe9"[..]), 0..40)) {
        prop_assert_eq!(merged(&content, &content), content);
    }
}
