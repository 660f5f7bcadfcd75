//! No command drops a data guard in silence.

use api::{CibChange, CibOperation};
use client::Client;

use super::{CONFIGURATION, run, says};
use crate::host::{Host, none_wrong};

/// A command by which an agent or hook sets a guard, a part of the result, and the guard's name.
const GUARDS: [(&str, &str, &str); 5] = [
    (
        r##"cibadmin -C -o constraints -X '<rsc_location id="own-A" rsc="A"><rule id="own-rule-A" role="Master" score="-INFINITY">
           <expression id="own-expr-A" attribute="#uname" operation="ne" value="current"/></rule></rsc_location>'"##,
        "\"current\"",
        "own-A",
    ),
    (
        r#"cibadmin -C -o constraints -X '<rsc_location id="drbd-fence-A" rsc="A" node="stale" score="-INFINITY"/>'"#,
        "\"stale\"",
        "drbd-fence-A",
    ),
    (
        "OCF_RESOURCE_INSTANCE=A crm_attribute -N node1 -n A-data-status -v DISCONNECT",
        "DISCONNECT",
        "A-data-status",
    ),
    ("OCF_RESOURCE_INSTANCE=A crm_attribute -s hana -n hana_ha1_srHook -v SFAIL", "SFAIL", "hana_ha1_srHook"),
    // known only from the history
    ("OCF_RESOURCE_INSTANCE=A crm_attribute -N node1 -n copy -v behind", "behind", "copy"),
];

/// Saves the configuration in every form, and edits the copies so often that their epoch is the higher one.
const SAVE: &str = "OCF_RESOURCE_INSTANCE=A crm_attribute -N node1 -n A-data-status -v LATEST \
    && pcs cluster cib base.xml && cp base.xml old.xml && systole crm configure show >old.crm \
    && for n in 1 2 3 4 5 6 7; do pcs -f old.xml resource meta A priority=$n; done \
    && cp old.xml shadow.old && CIB_file=old.xml cibadmin -Q -o configuration >part.xml";

const REPLACEMENTS: [&str; 11] = [
    "cp old.xml node/cib/cib-7777.raw && pcs config checkpoint restore 7777",
    "pcs cluster cib-push old.xml --config",
    "pcs cluster cib-push old.xml",
    "cibadmin --replace -x old.xml",
    "cibadmin --replace -o configuration -x part.xml",
    "cibadmin --replace --xpath //configuration -x part.xml",
    "crm_shadow --commit old --force",
    "systole crm cib commit old",
    "systole crm -F configure load replace old.crm",
    "systole crm -F configure load push old.crm",
    "systole crm -F configure load xml replace old.xml",
];

/// Each with the name of the guard that it removes or changes.
const BY_NAME: [(&str, &str); 10] = [
    ("pcs constraint delete own-A", "own-A"),
    ("pcs node attribute node1 A-data-status=LATEST", "A-data-status"),
    ("systole crm -F configure delete own-A", "own-A"),
    ("systole crm -F configure erase", "own-A"),
    ("cibadmin --erase --force", "hana_ha1_srHook"),
    (r#"cibadmin --delete -X '<rsc_location id="own-A"/>'"#, "own-A"),
    ("crm_attribute -N node1 -n A-data-status -D", "A-data-status"),
    ("cibadmin --patch -x patch.xml", "own-A"),
    ("pcs cluster cib-push less.xml diff-against=now.xml", "own-A"),
    ("systole apply old.crm --prune --overwrite-agent-values", "own-A"),
];

/// Saves copies and then sets the guards. Returns the shell's prefix for the place, and the guards.
fn prepare(
    host: &Host,
    on_file: bool,
) -> (&'static str, &'static [(&'static str, &'static str, &'static str)]) {
    let empty = CONFIGURATION.replace("<primitive id=\"A\"", "<primitive id=\"other\"");
    host.load(&empty);
    host.load(CONFIGURATION);
    host.tools.write("cib.xml", &host.cib());
    let (place, guards) = if on_file {
        ("unset SYSTOLE_HINTS; export CIB_file=cib.xml;", &GUARDS[..4])
    } else {
        ("", &GUARDS[..])
    };
    let set = Vec::from_iter(guards.iter().map(|it| it.0)).join(" && ");
    says(&run(host, &format!("{place} {SAVE} && {set}")), 0, "");
    (place, guards)
}

#[test]
fn a_replacement_from_an_older_copy_keeps_the_guards_and_says_so() {
    let (host, mut wrong) = (Host::start(CONFIGURATION), Vec::new());
    for (command, on_file) in REPLACEMENTS.into_iter().flat_map(|it| [(it, false), (it, true)]) {
        let (place, guards) = prepare(&host, on_file);
        let has_preview = !command.contains("cib commit");
        for option in ["--dry-run", ""].into_iter().filter(|it| has_preview || it.is_empty()) {
            let answer = run(&host, &format!("{place} {command} {option}"));
            let (said, cib) =
                (format!("{}{}", answer.out, answer.err), run(&host, &format!("{place} cibadmin -Q")).out);
            let is_kept = |(_, value, name): &(&str, &str, &str)| {
                cib.contains(value) && said.matches(&format!("{name} is kept")).count() == 1
            };
            let is_edited = !option.is_empty() || command.ends_with(".crm") || cib.contains("priority");
            if answer.code != 0 || !guards.iter().all(is_kept) || !is_edited || said.contains("risk of") {
                wrong.push(format!("{place} {command} {option}: {answer:#?}"));
            }
        }
    }
    none_wrong(wrong);
}

#[test]
fn a_guard_can_be_removed_by_name_with_a_warning() {
    let (host, mut wrong) = (Host::start(CONFIGURATION), Vec::new());
    let files = "cibadmin -Q >now.xml && cp now.xml less.xml && pcs -f less.xml constraint delete own-A \
                 && crm_diff -u -o now.xml -n less.xml >patch.xml";
    for ((command, name), on_file) in BY_NAME.into_iter().flat_map(|it| [(it, false), (it, true)]) {
        let (place, guards) = prepare(&host, on_file);
        run(&host, &format!("{place} {files}"));
        let value = guards.iter().find(|it| it.2 == name).unwrap().1;
        for option in ["--dry-run", ""] {
            let answer = run(&host, &format!("{place} {command} {option}"));
            let said = format!("{}{}", answer.out, answer.err);
            let warnings = said.lines().filter(|it| it.contains("risk of data loss: ") && it.contains(name));
            let is_there = run(&host, &format!("{place} cibadmin -Q")).out.contains(value);
            if answer.code != 0 || warnings.count() != 1 || is_there == option.is_empty() {
                wrong.push(format!("{place} {command} {option}: {answer:#?}"));
            }
        }
    }
    none_wrong(wrong);
}

#[test]
fn forced_commits_and_clearing_are_checked_too() {
    let host = Host::start(CONFIGURATION);
    let ban = "OCF_RESOURCE_INSTANCE=A crm_resource --ban -r A -N node1";
    for clear in ["pcs resource clear A", "crm_resource --clear -r A", "systole crm resource clear A"] {
        says(&run(&host, &format!("{ban} && {clear}")), 0, "cli-ban-A-on-node1 is removed; the agent of A");
    }
    host.tools.write("handler", GUARDS[1].0);
    let session = "(echo configure; echo property batch-limit=7; echo save seen; \
                   until test -s seen; do sleep 0.1; done; sh handler; echo commit force) | systole crm";
    says(&run(&host, session), 0, "drbd-fence-A is kept");
    assert!(host.cib().contains("drbd-fence-A") && host.cib().contains("batch-limit"));
}

#[test]
#[ignore = "needs root and --include-ignored"]
fn a_restored_archive_keeps_the_guards_of_the_stored_cib() {
    let host = Host::start(CONFIGURATION);
    prepare(&host, true);
    // a host of its own, on which nothing runs
    let script = "mount -t tmpfs none /var/lib && mount -t tmpfs none /run && mkdir -p /var/lib/pacemaker/cib \
        && mv cib.xml /var/lib/pacemaker/cib && cp old.xml cib.xml && echo 1 >version.txt \
        && tar cjf archive version.txt cib.xml && SYSTOLE_SOCKET=/run/none pcs config restore --local archive \
        && cat /var/lib/pacemaker/cib/cib.xml";
    let answer = run(&host, &format!("unshare --mount --pid --net --fork --mount-proc sh -c '{script}'"));
    says(&answer, 0, "priority");
    for (_, value, name) in &GUARDS[..4] {
        assert!(answer.out.contains(value) && answer.err.contains(&format!("{name} is kept")), "{answer:#?}");
    }
}

#[test]
fn the_calls_of_agents_are_untouched() {
    let host = Host::start(CONFIGURATION);
    for on_file in [false, true] {
        for command in [
            r#"DRBD_RESOURCE=r0 cibadmin -D -X '<rsc_location rsc="A" id="own-A"/>'"#,
            "OCF_RESOURCE_INSTANCE=A cibadmin --replace -o constraints -X '<constraints/>'",
        ] {
            let (place, _) = prepare(&host, on_file);
            let answer = run(&host, &format!("{place} {command} && cibadmin -Q"));
            assert!(
                answer.code == 0 && answer.err.is_empty() && !answer.out.contains("own-A"),
                "{answer:#?}"
            );
        }
    }
}

#[test]
fn an_edit_of_a_current_copy_is_deliberate() {
    let host = Host::start(CONFIGURATION);
    host.tools.write("editor", "sed -i /drbd-fence-A/d $1");
    for command in [
        // the last change tells this copy from the older ones of the same second
        "systole maintenance on A --reason x && pcs cluster cib e.xml && pcs -f e.xml constraint delete drbd-fence-A 2>/dev/null \
         && pcs cluster cib-push e.xml --config",
        "EDITOR='sh editor' pcs cluster edit scope=constraints",
        // as ClusterLabs' pcs does
        r#"(printf '<?xml version="1.0" ?>'; cibadmin -Q --xpath //constraints) | sed /drbd-fence-A/d | cibadmin --replace -V --xml-pipe -o configuration"#,
    ] {
        prepare(&host, false);
        says(&run(&host, command), 0, "drbd-fence-A is removed");
        assert!(!host.cib().contains("drbd-fence-A"), "{command}");
    }
}

#[test]
fn edits_that_overlap_with_a_guard_keep_it() {
    let host = Host::start(CONFIGURATION);
    host.tools.write("editor", &format!("{}; sed -i s/Dummy/Stateful/ $1", GUARDS[1].0));
    says(&run(&host, "EDITOR='sh editor' pcs cluster edit --config"), 0, "drbd-fence-A is kept");
    assert!(host.cib().contains("drbd-fence-A") && host.cib().contains("Stateful"));
    prepare(&host, false);
    says(&run(&host, "pcs cluster cib-push old.xml diff-against=base.xml"), 0, "CIB updated");
    let deleted = "pcs cluster cib e.xml && OCF_RESOURCE_INSTANCE=A crm_attribute -N node1 -n copy -D";
    says(&run(&host, &format!("{deleted} && pcs cluster cib-push e.xml --config")), 0, "copy is kept");
    assert!(GUARDS[..4].iter().all(|it| host.cib().contains(it.1)) && !host.cib().contains("behind"));
}

#[test]
fn the_api_reports_guards_also_in_a_dry_run() {
    let host = Host::start(CONFIGURATION);
    prepare(&host, false);
    for dry_run in [true, false] {
        let (section, xml) = (Some("constraints".to_owned()), Some("<constraints/>".to_owned()));
        let change = CibChange { section, xml, dry_run, ..CibChange::new(CibOperation::Replace) };
        let changed = Client::connect(host.socket()).unwrap().change_cib(&change).unwrap();
        assert_eq!(changed.warnings.iter().filter(|it| it.contains("-A is kept")).count(), 2, "{changed:?}");
        assert!(changed.xml.unwrap_or_else(|| host.cib()).contains("own-A"));
    }
}
