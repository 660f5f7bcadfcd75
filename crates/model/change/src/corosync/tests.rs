use super::*;

fn setup(count: usize) -> Setup {
    let member = |number| (format!("node{number}"), vec![format!("192.168.0.1{number}")]);
    Setup {
        name: "my_cluster".to_owned(),
        members: (1..=count).map(member).collect(),
        uuid: Some("0123456789abcdef0123456789abcdef".to_owned()),
        log_directory: "/var/log/corosync".to_owned(),
        ..Setup::default()
    }
}

fn pair(name: &str, value: &str) -> crate::Pair {
    (name.to_owned(), value.to_owned())
}

const TWO: &str = "\
totem {
    version: 2
    cluster_name: my_cluster
    transport: knet
    crypto_cipher: aes256
    crypto_hash: sha256
    cluster_uuid: 0123456789abcdef0123456789abcdef
}

nodelist {
    node {
        ring0_addr: 192.168.0.11
        name: node1
        nodeid: 1
    }

    node {
        ring0_addr: 192.168.0.12
        name: node2
        nodeid: 2
    }
}

quorum {
    provider: corosync_votequorum
    two_node: 1
}

logging {
    to_logfile: yes
    logfile: /var/log/corosync/corosync.log
    to_syslog: yes
    timestamp: on
}
";

#[test]
fn rule_5d_8_2_two_hosts() {
    assert_eq!(setup(2).configuration().to_string(), TWO);
    assert_eq!(parse(TWO).unwrap().to_string(), TWO);
}

#[test]
fn only_two_hosts_have_the_rule_of_two() {
    for count in [1, 3, 5] {
        let text = setup(count).configuration().to_string();
        assert!(!text.contains("two_node") && text.contains(&format!("nodeid: {count}\n")), "{text}");
    }
    let tied = Setup { quorum: vec![pair("auto_tie_breaker", "1")], ..setup(2) };
    assert!(!tied.configuration().to_string().contains("two_node"));
}

#[test]
fn hosts_that_come_and_go_change_ids_and_quorum() {
    let mut whole = parse(TWO).unwrap();
    assert_eq!(whole.add_member("node3", &["192.168.0.13".to_owned()]), Ok(3));
    assert!(!whole.to_string().contains("two_node"));
    assert!(whole.remove_member("node1") && !whole.remove_member("node1"));
    assert!(whole.to_string().contains("two_node: 1"));
    assert_eq!(whole.add_member("node9", &["192.168.0.19".to_owned()]), Ok(1));
    let taken = whole.add_member("x", &["192.168.0.19".to_owned()]).unwrap_err();
    assert_eq!(taken, "address '192.168.0.19' is used by node 'node9'");
    assert!(whole.add_member("x", &["1".to_owned(), "2".to_owned()]).unwrap_err().contains("1 link(s)"));
}

#[test]
fn rule_6_4_1_options_have_their_places() {
    let given = Setup {
        transport_options: vec![pair("link_mode", "active")],
        links: vec![Vec::new(), vec![pair("transport", "sctp"), pair("mcastport", "5409")]],
        compression: vec![pair("model", "zlib")],
        totem: vec![pair("token", "5000")],
        ..setup(3)
    };
    assert!(given.problems().is_empty());
    let text = given.configuration().to_string();
    let totem = "    transport: knet\n    token: 5000\n    link_mode: active\n    knet_compression_model: zlib\n    \
        crypto_cipher: aes256\n    crypto_hash: sha256\n    cluster_uuid: 0123456789abcdef0123456789abcdef\n\n    \
        interface {\n        knet_transport: sctp\n        linknumber: 1\n        mcastport: 5409\n    }\n}\n";
    assert!(text.contains(totem), "{text}");
}

#[test]
fn rule_6_3_2_all_problems_are_told_together() {
    let mut wrong = setup(2);
    wrong.name.clear();
    wrong.members.push(wrong.members[0].clone());
    wrong.quorum = vec![pair("votes", "}")];
    let problems = wrong.problems().join("\n");
    for part in
        ["name cannot be empty", "'node1' is used several", "'192.168.0.11' is used", "braces", "'votes'"]
    {
        assert!(problems.contains(part), "{part}: {problems}");
    }
}

#[test]
fn comments_stay_and_mistakes_are_named_with_their_line() {
    let text = "# ours\ntotem {\n    # slow\n    token: 9000\n}\n";
    assert_eq!(parse(text).unwrap().to_string(), text);
    assert_eq!(parse("quorum {\n").unwrap_err(), "section 'quorum' is not closed");
    assert_eq!(parse("\n}\n").unwrap_err(), "line 2: no section is open");
    assert!(parse("quorum {\nwait_for_all\n}").unwrap_err().starts_with("line 2: neither"));
}

#[test]
fn rule_6_7_links_come_and_go() {
    let mut whole = parse(TWO).unwrap();
    let both = [pair("node1", "10.1.0.1"), pair("node2", "10.1.0.2")];
    assert!(whole.add_link(&both[..1], &[]).unwrap_err().contains("'node2' needs"));
    assert_eq!(whole.add_link(&both, &[pair("link_priority", "5")]), Ok(1));
    let text = whole.to_string();
    assert!(
        text.contains("ring0_addr: 192.168.0.11\n        ring1_addr: 10.1.0.1\n        name: node1"),
        "{text}"
    );
    assert!(text.contains("knet_link_priority: 5\n        linknumber: 1\n"), "{text}");
    assert_eq!(whole.remove_link(7).unwrap_err(), "there is no link '7'");
    assert_eq!(whole.remove_link(1), Ok(()));
    assert_eq!(whole.to_string(), TWO);
    assert!(whole.remove_link(0).is_err());
}

#[test]
fn rule_6_7_a_link_is_updated() {
    let mut whole = parse(TWO).unwrap();
    whole.update_link(0, &[pair("node2", "10.0.0.2")], &[pair("link_priority", "5")]).unwrap();
    whole.update_link(0, &[], &[pair("knet_pong_count", "3")]).unwrap();
    assert_eq!(whole.members()[1].addresses, ["10.0.0.2"]);
    assert_eq!(whole.link_options(0), [pair("knet_link_priority", "5"), pair("knet_pong_count", "3")]);
    whole
        .update_link(
            0,
            &[pair("node2", "192.168.0.12")],
            &[pair("link_priority", ""), pair("pong_count", "")],
        )
        .unwrap();
    assert_eq!(whole.to_string(), TWO);
    for (node, address) in
        [("node2", "192.168.0.11"), ("node9", "10.0.0.9"), ("node2", "a\n}"), ("node2", "")]
    {
        assert!(whole.clone().update_link(0, &[pair(node, address)], &[]).is_err(), "{node}={address}");
    }
    assert!(whole.update_link(1, &[], &[]).is_err() && whole.update_link(0, &[], &[pair("x", "1")]).is_err());
}

#[test]
fn a_new_member_uses_the_links_that_are_left() {
    let mut whole = parse(&TWO.replace("ring0", "ring1")).unwrap();
    assert!(whole.needs_tie_breaker());
    whole.add_member("node3", &["192.168.0.13".to_owned()]).unwrap();
    assert_eq!(whole.links(), [1]);
    assert!(!whole.needs_tie_breaker() && whole.rename_member("node3", "node1").is_err());
    whole.rename_member("node3", "third").unwrap();
    assert_eq!(whole.members()[2].name, "third");
}
