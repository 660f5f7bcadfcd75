//! Masking leaves reports and the history usable, and files with their data are private.

use super::{MARK, cluster, inputs, leak};
use crate::changes::{CONFIGURATION, run, says};
use crate::host::{Host, read, wait};

/// Passwords that are also an id, a node, an agent, an action, a part of the XML or of a log.
const WORDS: [&str; 8] = ["postgres", "node1", "Dummy", "start", "nvpair", "false", "transition", "message"];

#[test]
fn a_password_that_is_an_ordinary_word_leaves_no_gaps() {
    let host = Host::start(CONFIGURATION);
    let passwords = String::from_iter(WORDS.map(|word| format!(" {word}_passwd={word}")));
    let setup = format!(
        "set -e; pcs property set stop-all-resources=false
         pcs resource create postgres ocf:pacemaker:Dummy user=postgres {passwords} --force
         crm_resource --wait; pcs resource disable A; crm_resource --wait
         crm_resource -r postgres -p passwd -v postgres; crm_resource --wait
         crm_resource -r postgres -p fake -v 1; crm_resource --wait"
    );
    says(&run(&host, &setup), 0, "");
    wait("stored events", || run(&host, "grep 'stop A on' node/events.jsonl").out.find("stop"));
    wait("the last input", || {
        (run(&host, &format!("{} | grep 'name=.fake'", inputs("node"))).code == 0).then_some(())
    });
    says(&run(&host, "crm_report -S -d -M -l daemon.log --dest report"), 0, "");
    let gaps = inputs("report/node1") + " >inputs.xml; cd report/node1; cat cib.xml ../../inputs.xml | grep -F '***' | grep -v 'passwd\" value=\"[*]*\"/>'
                grep -F '***' *.txt *.json* daemon.log";
    assert_eq!(run(&host, &gaps).out, "");
    let cib = read(&host.tools.path("report/node1/cib.xml"));
    assert_eq!(cib.matches("passwd\" value=\"******\"").count(), WORDS.len() + 1, "{cib}");
    // the same transitions as from the real inputs
    let compare = "set -e; plan() { crm_simulate -x $1 -S | sed -n '/^Transition Summary/,/^Executing/p'; }
        cibadmin -Q >live.xml; test \"$(plan live.xml)\" = \"$(plan report/node1/cib.xml)\"
        for file in report/node1/pengine/*; do
            plan $file | tee masked; plan node/pengine/${file##*/} | diff - masked
        done";
    says(&run(&host, compare), 0, "Reload");
    let history = run(&host, "systole history").out;
    assert!(history.contains("create postgres ocf:pacemaker:Dummy user=postgres"), "{history}");
    assert!(history.contains("-r postgres -p passwd -v (secret)") && !history.contains("***"), "{history}");
}

#[test]
fn private_parameters_and_urls_are_masked_and_can_be_undone() {
    let host = cluster();
    assert!(host.cib().contains("cannot log in with  ****** https://joe:******@example.org/a"));
    let history = run(&host, "systole history shy").out;
    for shown in ["shy: pin=(secret) (changed)", "shy: url=https://joe:******@example.org/a (changed)"] {
        assert!(history.contains(shown), "{history}");
    }
    let changes = client::Client::connect(host.socket()).unwrap().changes(&Default::default()).unwrap();
    for (name, restored) in [("pin", "S3CR-pin1"), ("url", "https://joe:S3CR-url1@example.org/a")] {
        let sets = |it: &&api::Change| it.differences.iter().any(|it| it.setting.as_deref() == Some(name));
        let undone = run(&host, &format!("systole undo {}", changes.iter().find(sets).unwrap().number));
        assert_eq!((undone.code, leak("undo", &undone.out, &[MARK])), (0, None), "{undone:#?}");
        says(&run(&host, &format!("crm_resource -r shy -g {name}")), 0, restored);
    }
    // short, and equal to the resource's id
    let short = "crm_resource -r shy -p pin -v shy && systole history -n 1";
    says(&run(&host, short), 0, "crm_resource -r shy -p pin -v ******");
}

#[test]
fn files_with_parameters_are_private() {
    let host = Host::start(CONFIGURATION);
    let write = "set -e; umask 022; mkdir out; touch out/old.tar.gz
        crm_report -S -M out/old; crm_report -S -M out/new; crm_report -S -M -d out/directory
        tar -C out -xzpf out/new.tar.gz
        crm_simulate -L -S --save-input out/input --save-output out/output --save-graph out/graph
        crm_verify -L --save-xml out/verified; CIB_shadow_dir=out crm_shadow -b -f -c copy";
    says(&run(&host, write), 0, "");
    assert_eq!(run(&host, "ls out").out.lines().count(), 9);
    assert_eq!(run(&host, "find out -mindepth 1 -maxdepth 1 -perm /077").out, "");
}
