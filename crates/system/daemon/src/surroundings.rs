//! The environment of agents, and the tools that they call (rule 4.13.1).

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use agents::{Agents, SearchPath, Systemd};
use platform::{Access, FileMark};

use crate::logging::is_wanted;
use crate::setup::STATE_VARIABLE;
use crate::{Log, Paths, directories};

/// The name by which agents know what runs them.
const EXECUTOR: &str = "pacemaker-execd";

/// The default of `HA_SBIN_DIR` in the agents' shell library.
const SBIN: &str = "/usr/sbin";

/// The classic names under which agents call the tools.
const TOOLS: [&str; 25] = [
    "systole",
    "attrd_updater",
    "cibadmin",
    "cibsecret",
    "crm_attribute",
    "crm_diff",
    "crm_error",
    "crm_failcount",
    "crm_master",
    "crm_mon",
    "crm_node",
    "crm_report",
    "crm_resource",
    "crm_rule",
    "crm_shadow",
    "crm_simulate",
    "crm_standby",
    "crm_ticket",
    "crm_verify",
    "crmadmin",
    "dlm_stonith",
    "iso8601",
    "pacemakerd",
    "pcs",
    "stonith_admin",
];

/// The value of `HA_SBIN_DIR`. Agents call the cluster's tools through it, but also other programs, such as `sm-notify`. So unless
/// this program is installed in `/usr/sbin`, it is a directory with links to both.
fn sbin(tools: &Path) -> PathBuf {
    let own = platform::program::tools().ok().and_then(|path| FileMark::of(&path));
    let is_installed = own.is_some() && own == FileMark::of(&Path::new(SBIN).join("crm_attribute"));
    if is_installed { SBIN.into() } else { tools.join("sbin") }
}

/// Fills the directories that agents get in `PATH` and `HA_SBIN_DIR`.
pub(crate) fn link_tools(tools: &Path) -> io::Result<()> {
    let binary = platform::program::tools()?;
    let link_own = |directory: &Path| TOOLS.iter().try_for_each(|name| link(&binary, &directory.join(name)));
    link_own(tools)?;
    let sbin = sbin(tools);
    if sbin == Path::new(SBIN) {
        return Ok(());
    }
    directories::create(&sbin, Access::OPEN)?;
    link_own(&sbin)?;
    let programs = fs::read_dir(SBIN).into_iter().flatten().flatten();
    programs
        .filter(|program| !TOOLS.iter().any(|name| program.file_name() == *name))
        .try_for_each(|program| link(&program.path(), &sbin.join(program.file_name())))
}

fn link(target: &Path, link: &Path) -> io::Result<()> {
    if fs::read_link(link).is_ok_and(|old| old == target) {
        return Ok(());
    }
    let _ = fs::remove_file(link);
    symlink(target, link)
}

/// The logging settings for the agents' shell library (rule 4.13.1). `given`: what the administrator has set, by its
/// name without `PCMK_`. Without a facility and a file agents log to standard error.
fn logging(log: &Log, given: impl Fn(&str) -> Option<String>) -> Vec<(&'static str, String)> {
    let facility = given("logfacility").unwrap_or_else(|| "daemon".to_owned());
    let debug = given("debug").is_some_and(|text| {
        cib::value::is_true(Some(&text)) || text.split(',').any(|name| name.trim() == EXECUTOR)
    });
    let file = match log {
        Log::File(path) => Some(path.display().to_string()),
        Log::Stderr | Log::Caller => given("logfile"),
    };
    let debug_number = u8::from(debug).to_string();
    let mut variables = vec![
        ("PCMK_logfacility", facility.clone()),
        ("HA_logfacility", facility.clone()),
        ("PCMK_debug", debug_number.clone()),
        ("HA_debug", debug_number),
    ];
    variables
        .extend(Some(facility).filter(|text| is_wanted(text)).map(|facility| ("HA_LOGFACILITY", facility)));
    if let Some(file) = file.filter(|text| is_wanted(text)) {
        variables.extend(debug.then(|| ("HA_DEBUGLOG", file.clone())));
        variables.push(("HA_LOGFILE", file));
    }
    variables
}

/// The kind of daemon that runs agents.
#[derive(Clone, Copy)]
pub(crate) enum Role {
    Member,
    Remote,
}

impl Role {
    /// Most of these come from `pacemakerd`, which does not run on a remote node.
    fn variables(self) -> Vec<(&'static str, String)> {
        let Role::Member = self else { return vec![("PCMK_service", "pacemaker-remoted".to_owned())] };
        let has_sbd = !platform::watchdog::sbd::processes().is_empty();
        let variables = [
            ("LC_ALL", "C"),
            ("PCMK_service", EXECUTOR),
            ("PCMK_cluster_type", "corosync"),
            ("HA_cluster_type", "corosync"),
            ("PCMK_quorum_type", "corosync"),
            ("HA_quorum_type", "corosync"),
            ("PCMK_mcp", "true"),
            ("HA_mcp", "true"),
            ("PCMK_watchdog", if has_sbd { "true" } else { "false" }),
        ];
        variables.map(|(name, value)| (name, value.to_owned())).into()
    }
}

/// Agents and what they find in their environment (rule 4.13.1).
pub(crate) fn agents(paths: &Paths, log: &Log, role: Role) -> Agents {
    let mut search = match paths.shared {
        true => SearchPath::for_shared_machine(&paths.agents),
        false => SearchPath::with_own(&paths.agents),
    };
    search.secrets = paths.secrets.clone();
    let mut environment = BTreeMap::from_iter(
        [
            ("OCF_OUTPUT_FORMAT", "text".to_owned()),
            ("SYSTOLE_SOCKET", paths.socket.display().to_string()),
            (STATE_VARIABLE, paths.state.display().to_string()),
        ]
        .into_iter()
        .chain(role.variables())
        .chain(logging(log, crate::host_setting))
        .map(|(name, value)| (name.to_owned(), value)),
    );
    if let Ok(binary) = platform::program::tools() {
        environment.insert("SYSTOLE_BINARY".into(), binary.display().to_string());
    }
    let tools = Some(paths.runtime_tools()).filter(|it| it.is_dir()).unwrap_or_else(|| paths.tools.clone());
    let path = std::env::var("PATH").unwrap_or_else(|_| "/usr/sbin:/usr/bin:/sbin:/bin".to_owned());
    environment.insert("PATH".into(), format!("{}:{path}", tools.display()));
    for (name, default) in [("HA_SBIN_DIR", &sbin(&tools)), ("HA_RSCTMP", &paths.scratch)] {
        // nodes that share a machine must not share these
        let given = std::env::var(name).ok().filter(|value| !paths.shared && !value.is_empty());
        environment.insert(name.into(), given.unwrap_or_else(|| default.display().to_string()));
    }
    Agents {
        search,
        environment,
        systemd: Systemd::default(),
        core_directory: paths.cores().map(Path::to_owned),
        raises_core_limit: matches!(role, Role::Member),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rule_4_13_1_agents_log_where_the_administrator_wants() {
        let told = |log: Log, given: &[(&str, &str)]| {
            let given: BTreeMap<String, String> =
                given.iter().map(|(name, value)| (name.to_string(), value.to_string())).collect();
            let mut all = logging(&log, |name| given.get(name).cloned());
            all.sort();
            all.into_iter().map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>().join(" ")
        };
        assert_eq!(
            told(Log::Stderr, &[]),
            "HA_LOGFACILITY=daemon HA_debug=0 HA_logfacility=daemon PCMK_debug=0 PCMK_logfacility=daemon"
        );
        assert_eq!(
            told(Log::File("/a".into()), &[("logfacility", "local1"), ("logfile", "/b"), ("debug", "yes")]),
            "HA_DEBUGLOG=/a HA_LOGFACILITY=local1 HA_LOGFILE=/a HA_debug=1 HA_logfacility=local1 PCMK_debug=1 PCMK_logfacility=local1"
        );
        let quiet =
            [("logfacility", "none"), ("logfile", "none"), ("debug", "pacemaker-fenced,pacemaker-execd")];
        assert_eq!(
            told(Log::Stderr, &quiet),
            "HA_debug=1 HA_logfacility=none PCMK_debug=1 PCMK_logfacility=none"
        );
        let other = [("logfile", "/b"), ("debug", "pacemaker-fenced")];
        assert_eq!(
            told(Log::Stderr, &other),
            "HA_LOGFACILITY=daemon HA_LOGFILE=/b HA_debug=0 HA_logfacility=daemon PCMK_debug=0 PCMK_logfacility=daemon"
        );
    }

    #[test]
    fn rule_4_2_1_only_a_member_changes_the_locale() {
        let paths = Paths::below(Path::new("/state"));
        let locale = |role| agents(&paths, &Log::Stderr, role).environment.remove("LC_ALL");
        assert_eq!((locale(Role::Member), locale(Role::Remote)), (Some("C".to_owned()), None));
    }

    #[test]
    fn rule_4_13_1_without_a_package_ha_sbin_dir_has_the_tools_and_the_other_programs() {
        let state = tempfile::tempdir().unwrap();
        let paths = Paths::below(state.path());
        crate::prepare::create(&paths).unwrap();
        let sbin = PathBuf::from(&agents(&paths, &Log::Stderr, Role::Member).environment["HA_SBIN_DIR"]);
        assert_eq!(fs::read_link(sbin.join("crm_attribute")).unwrap(), platform::program::tools().unwrap());
        assert_eq!(fs::read_link(sbin.join("nologin")).unwrap(), Path::new("/usr/sbin/nologin"));
    }
}
