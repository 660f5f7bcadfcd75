//! With the variables of remote administration, commands leave the local cluster alone (rule 5a.1.7). Nothing connects to that
//! address.

use crate::changes::{CONFIGURATION, run, says};
use crate::host::{Host, none_wrong};

const REMOTE: &str = "export CIB_server=127.0.0.1 CIB_port=9899 CIB_user=hacluster CIB_passwd=x;";

#[test]
fn commands_fail_as_without_a_connection() {
    let host = Host::start(CONFIGURATION);
    host.tools.write("new", "primitive B ocf:pacemaker:Dummy\n");
    says(&run(&host, "crm_shadow --batch --create copy"), 0, "");
    let before = host.cib();
    let cases = [
        (102, "cibadmin -Q"),
        (102, "cibadmin --erase --force"),
        (102, "crm_attribute -n batch-limit -v 7"),
        (102, "crm_attribute -N node1 -n a -v 1 -l reboot"),
        (102, "crm_resource -r A -C"),
        (102, "crm_standby -N node1 -v on"),
        (102, "crm_ticket -t a -g --force"),
        (102, "crm_node -R node1 --force"),
        (102, "crm_mon -1"),
        (102, "CIB_shadow=copy crm_shadow --commit copy --force"),
        (1, "pcs resource disable A"),
        (1, "pcs resource disable A --dry-run"),
        (1, "pcs cluster stop node1"),
        (1, "systole crm configure delete A"),
        (102, "systole apply new"),
        (102, "systole status"),
        (102, "systole events"),
        (102, "systole incidents"),
        (102, "systole drain node1"),
        (102, "systole host forget no-such-host"),
        (102, "CIB_server= cibadmin -Q"),
        (102, "CIB_server=elsewhere.invalid CIB_port= cibadmin -Q"),
    ];
    let wrong = cases.into_iter().filter_map(|(code, line)| {
        let answer = run(&host, &format!("{REMOTE} {line}"));
        (answer.code != code || !answer.err.contains("remote CIB administration"))
            .then(|| format!("{line}: {answer:?}"))
    });
    none_wrong(wrong.collect());
    let in_script = run(&host, &format!("{REMOTE} unset SYSTOLE_HINTS; crm_attribute -n a -v 1"));
    assert_eq!(
        in_script.err,
        "crm_attribute: Could not connect to the CIB: Transport endpoint is not connected\n"
    );
    assert_eq!(host.cib(), before);
}

#[test]
fn files_take_precedence_and_the_tools_of_other_daemons_stay_local() {
    let host = Host::start(CONFIGURATION);
    says(&run(&host, "cibadmin -Q >cib.xml && crm_shadow --batch --create copy"), 0, "");
    for line in [
        "CIB_file=cib.xml crm_attribute -n batch-limit -v 7",
        "CIB_shadow=copy crm_attribute -n batch-limit -v 7",
        "pcs -f cib.xml resource disable A",
        "systole status -x cib.xml",
        "CIB_port= cibadmin -Q",
        "cibadmin --empty",
        "crm_node -n",
        "crmadmin -D",
        "attrd_updater -n a -U 1",
        "stonith_admin -L",
    ] {
        says(&run(&host, &format!("{REMOTE} {line}")), 0, "");
    }
}
