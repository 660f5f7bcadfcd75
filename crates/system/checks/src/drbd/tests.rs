use std::fs;

use proptest::prelude::*;

use super::*;
use crate::Input;
use crate::needs::Wanted;

const MAIN: &str = "# comment\ninclude \"drbd.d/global_common.conf\";\ninclude \"drbd.d/*.res\";";
const POLICY: &str = "disk { fencing resource-and-stonith; }";
const FENCE: &str =
    "fence-peer \"/usr/lib/drbd/crm-fence-peer.sh --timeout 31536000 --dc-timeout 31536000\";";
const SHORT: &str = "fence-peer \"/usr/lib/drbd/crm-fence-peer.sh\";";
const UNFENCE: &str = "unfence-peer \"/usr/lib/drbd/crm-unfence-peer.sh\";";

/// The issues of `r0` with these files in `drbd.d`. Their paths are relative to that directory.
fn issues_of(files: &[(&str, &str)]) -> Vec<HostIssue> {
    let root = tempfile::tempdir().unwrap();
    let (main, directory) = (root.path().join("drbd.conf"), root.path().join("drbd.d"));
    fs::create_dir(&directory).unwrap();
    fs::write(&main, MAIN).unwrap();
    fs::write(directory.join("global_common.conf"), "global { usage-count no; }").unwrap();
    for (name, text) in files {
        fs::write(directory.join(name), text).unwrap();
    }
    let relative = |text: &str| text.replace(&format!("{}/", directory.display()), "");
    let found = check(&Host::new(&Input::default(), &Wanted::default()), "r0", &main);
    let shorten = |it: HostIssue| HostIssue {
        subject: relative(&it.subject),
        text: relative(&it.text),
        fix: relative(&it.fix),
        ..it
    };
    found.into_iter().map(shorten).collect()
}

/// The kind and file of each issue, for these contents of the sections `common` and `resource`.
fn summary(common: &str, own: &str) -> Vec<String> {
    let common = format!("common {{ {common} }}");
    let own = format!("resource r0 {{ disk /dev/vdb; {own} on a {{ address ipv6 [fd00::1]:7789; }} }}");
    let found = issues_of(&[("global_common.conf", &common), ("r0.res", &own)]);
    found.iter().map(|it| format!("{} {}", it.kind, it.subject)).collect()
}

#[test]
fn the_guide_passes_and_its_earlier_handlers_do_not() {
    let guide = include_str!("../../../../../docs/guides/drbd-nfs.md");
    let file = guide.split_once("<<END\n").unwrap().1.split_once("\nEND").unwrap().0;
    assert_eq!(issues_of(&[("r0.res", file)]), []);

    let old = file.replace(FENCE, SHORT).replace("unfence-peer \"", "after-resync-target \"");
    let [fence, unfence] = &issues_of(&[("r0.res", &old)])[..] else { panic!("two issues are expected") };
    assert_eq!((fence.known_kind(), fence.impact), (Some(api::IssueKind::DrbdFencing), Impact::Risk));
    assert!(fence.fix.starts_with("in r0.res, add '--timeout 31536000 --dc-timeout 31536000'"), "{fence:?}");
    assert!(unfence.fix.contains(UNFENCE) && unfence.fix.contains("after-resync-target"), "{unfence:?}");
}

#[test]
fn both_timeouts_must_be_long() {
    for (command, is_good) in [
        ("\"/lib/drbd/crm-fence-peer.9.sh -t 99999999 -d 99999999\"", true),
        ("\"logger x; crm-fence-peer.sh --timeout=31536000 \\\n --dc-timeout=31536000 && true\"", true),
        ("\"crm-fence-peer.sh --timeout 120 --timeout 31536000 --dc-timeout 31536000\"", true),
        ("/usr/lib/drbd/stonith_admin-fence-peer.sh", true),
        ("/usr/lib/drbd/crm-fence-peer.9.sh", false),
        ("\"crm-fence-peer.sh --timeout 31536000\"", false),
        ("\"crm-fence-peer.sh --dc-timeout 31536000 --flock-timeout 31536000\"", false),
        ("\"crm-fence-peer.sh --timeout 31536000 --dc-timeout 31536000 -t 120\"", false),
        ("\"crm-fence-peer.sh --timeout 1y --dc-timeout 31536000\"", false),
        ("\"crm-fence-peer.sh; other --timeout 31536000 --dc-timeout 31536000\"", false),
    ] {
        let found = summary("", &format!("{POLICY} handlers {{ fence-peer {command}; {UNFENCE} }}"));
        assert_eq!(found, Vec::from_iter((!is_good).then_some("drbd-fencing r0.res")), "{command}");
    }
}

#[test]
fn a_resource_overrides_the_common_section() {
    let [good, short] = [FENCE, SHORT].map(|it| format!("{POLICY} handlers {{ {it} {UNFENCE} }}"));
    assert!(summary(&good, "").is_empty());
    assert!(summary(&short, &format!("handlers {{ {FENCE} }}")).is_empty());
    assert_eq!(summary(&short, ""), ["drbd-fencing global_common.conf"]);
    assert_eq!(summary(&good, &format!("handlers {{ {SHORT} }}")), ["drbd-fencing r0.res"]);
    assert_eq!(summary(&good, "net { fencing resource-only; }"), ["drbd-fencing r0.res"]);
    assert_eq!(summary(POLICY, &format!("handlers {{ {FENCE} }}")), ["drbd-unfencing r0.res"]);
}

#[test]
fn a_resource_needs_a_handler_unless_it_has_quorum_or_is_asynchronous() {
    assert_eq!(summary(&format!("handlers {{\n# {FENCE}\n}}"), POLICY), ["drbd-fencing r0.res"]);
    assert_eq!(summary("options { quorum off; }", ""), ["drbd-fencing r0.res"]);
    assert!(summary("options { quorum majority; }", "").is_empty());
    assert!(summary("protocol A;", "").is_empty());
}

#[test]
fn files_are_read_as_people_write_them() {
    let template = format!("common{{{POLICY}handlers{{{SHORT}{UNFENCE}}}}}");
    let other = format!("include \"../drbd.conf\"; resource r1 {{ {POLICY} handlers {{ {FENCE} }} }}");
    let own = "\u{feff}skip { resource r0 { it's unused } }\r\nresource \"r0\" # a } comment\r\n{\r\n\
               net { shared-secret \"a#b}\\\";\"; }\r\n\ttemplate-file \"site.tpl\";\r\n}";
    let found =
        issues_of(&[("site.tpl", &template), ("a.res", &other), ("data.res", own), ("r0.res.old", "{")]);
    assert_eq!(Vec::from_iter(found.iter().map(|it| &*it.subject)), ["site.tpl"], "{found:?}");
}

#[test]
fn a_file_that_is_not_understood_gives_a_note() {
    for (text, reason) in [
        ("resource r0 {", "in r0.res, a '}' is missing"),
        ("resource r1 { }", "has no resource r0"),
        ("include \"gone.conf\";", "gone.conf cannot be read"),
        ("include \"r[0-9].conf\";", "is not supported"),
    ] {
        let found = issues_of(&[("r0.res", text)]);
        assert!(
            matches!(&found[..], [it] if it.is(api::IssueKind::SkippedTest) && it.text.contains(reason)),
            "{found:?}"
        );
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn any_text_is_parsed_or_refused(text in "([{};#\"\\\\ \né]|skip|a){0,80}") {
        _ = syntax::parse(&text);
    }

    #[test]
    fn a_quoted_value_is_read_back(value in "[{};#\"\\\\ a]{0,20}", gap in "( |\t|\r\n|#[{};\"]*\n){1,3}") {
        let quoted = value.replace('\\', "\\\\").replace('"', "\\\"");
        let parsed = syntax::parse(&["net", "{", "secret", &format!("\"{quoted}\""), ";", "}"].join(&gap)).unwrap();
        prop_assert_eq!(parsed[0].find("secret").map(|it| it.word(1)), Some(&*value));
    }
}
