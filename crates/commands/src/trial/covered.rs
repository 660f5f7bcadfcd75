//! Which commands can be tried. All others might do something that does not go through the cluster's interface, such as
//! writing files of this host, so they are refused before they begin.

/// Names of commands with the first words of those that can be tried; an empty list stands for all.
const COVERED: [(&str, &[&str]); 17] = [
    (
        "pcs",
        &[
            "resource",
            "stonith",
            "constraint",
            "property",
            "node",
            "tag",
            "alert",
            "acl",
            "cluster cib-push",
            "cluster cib-upgrade",
            "config checkpoint",
            "cluster standby",
            "cluster unstandby",
        ],
    ),
    ("crm", &["resource", "node", "configure", "maintenance", "site", "ticket", "assist", "script run"]),
    ("attrd_updater", &[]),
    ("cibadmin", &[]),
    ("crm_attribute", &[]),
    ("crm_failcount", &[]),
    ("crm_master", &[]),
    ("crm_node", &[]),
    ("crm_resource", &[]),
    ("crm_shadow", &["--commit", "-C"]),
    ("crm_standby", &[]),
    ("crm_ticket", &[]),
    ("stonith_admin", &[]),
    ("undo", &[]),
    ("apply", &[]),
    ("maintenance", &[]),
    ("fence", &["test"]),
];

/// Parts of these that cannot.
const NOT_COVERED: [(&str, &[&str]); 2] = [
    ("pcs", &["stonith sbd", "resource debug-", "property secret"]),
    ("crm", &["resource secret", "node delete", "configure edit", "configure save"]),
];

/// Commands across hosts, which show their plan instead of what follows in the cluster.
const SHOWS_PLAN: &[&str] = &[
    "cluster start",
    "cluster stop",
    "cluster enable",
    "cluster disable",
    "cluster destroy",
    "cluster sync",
    "cluster node add-outside",
    "cluster node rename-corosync",
    "config restore",
    "stonith sbd enable",
    "stonith sbd disable",
    "cluster authkey",
    "cluster setup",
    "cluster node add",
    "cluster node remove",
    "cluster node delete",
    "cluster link",
    "cluster config",
    "cluster rename",
    "quorum update",
    "quorum device",
];

const CRM_SHOWS_PLAN: &[&str] = &[
    "cluster init",
    "cluster join",
    "cluster remove",
    "cluster rename",
    "cluster start",
    "cluster stop",
    "cluster restart",
    "cluster enable",
    "cluster disable",
    "corosync link",
    "corosync push",
    "corosync pull",
];

/// Whether the command reads `--dry-run` itself.
pub fn shows_plan(name: &str, words: &[String]) -> bool {
    let said =
        words.iter().filter(|word| !word.starts_with('-')).take(3).cloned().collect::<Vec<_>>().join(" ");
    let showing = match name {
        "pcs" => SHOWS_PLAN,
        "crm" => CRM_SHOWS_PLAN,
        _ => &[],
    };
    showing.iter().any(|start| said == *start || said.starts_with(&format!("{start} ")))
}

/// Why the command cannot be tried, if so.
pub fn refusal(name: &str, words: &[String]) -> Option<String> {
    let said = said(words);
    let begins = |all: &[&str]| all.iter().any(|start| said.starts_with(start));
    let is_covered =
        COVERED.iter().any(|(known, starts)| *known == name && (starts.is_empty() || begins(starts)));
    let is_left_out = NOT_COVERED.iter().any(|(known, starts)| *known == name && begins(starts));
    (!is_covered || is_left_out).then(|| {
        let command = format!("{name} {said}");
        format!("'{}' cannot be tried with --dry-run: nothing was done", command.trim_end())
    })
}

/// The first two words that are no options before the command.
fn said(words: &[String]) -> String {
    let mut words = words.iter().map(String::as_str).peekable();
    while let Some(word) = words.peek().copied() {
        let takes_value = ["-f", "-c", "--file", "--wait-for"].contains(&word);
        if !word.starts_with('-') || ["--commit", "-C"].contains(&word) {
            break;
        }
        words.next();
        if takes_value {
            words.next();
        }
    }
    let first = words.next();
    first.into_iter().chain(words.find(|word| !word.starts_with('-'))).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_covered(line: &str) -> bool {
        let words: Vec<String> = line.split(' ').map(str::to_owned).collect();
        refusal(&words[0], &words[1..]).is_none()
    }

    #[test]
    fn only_what_goes_through_the_interface_can_be_tried() {
        assert!(is_covered("pcs resource disable db"));
        assert!(is_covered("pcs -f cib.xml --force resource delete db"));
        assert!(is_covered("crm -F resource stop db"));
        assert!(is_covered("crm_shadow --commit trial"));
        assert!(is_covered("crm_resource -r db --ban"));
        for line in [
            "pcs cluster setup c a b",
            "pcs cluster start --all",
            "pcs resource debug-start db",
            "pcs stonith sbd enable",
            "pcs stonith --force sbd enable",
            "crm",
            "daemon",
        ] {
            assert!(!is_covered(line), "{line}");
        }
        let shows = |line: &str| shows_plan("pcs", &line.split(' ').map(str::to_owned).collect::<Vec<_>>());
        assert!(shows("cluster setup --start c a") && shows("cluster node add n3"));
        assert!(shows("cluster start --all") && !shows("cluster node clear x") && !shows("cluster kill"));
    }
}
