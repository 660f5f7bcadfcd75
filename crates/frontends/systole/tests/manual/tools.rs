//! The commands and stub agents that examples use.

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::Path;
use std::process::Command;
use std::sync::OnceLock;

/// Each agent with the parameters that examples use, and the real agent's recommendations as `action:timeout[:interval]`.
const AGENTS: [(&str, &str, &str); 7] = [
    ("heartbeat/Dummy", "", "start:20 stop:20 monitor:20:10"),
    ("heartbeat/Filesystem", "device directory fstype", "start:60 stop:60 monitor:40:20"),
    ("heartbeat/IPaddr2", "ip cidr_netmask", "start:20 stop:20 monitor:20:10"),
    ("heartbeat/apache", "configfile", "start:40 stop:60 monitor:20:10"),
    ("heartbeat/redis", "", "start:120 stop:120 monitor:60:45 promote:120 demote:120 notify:90"),
    ("pacemaker/HealthCPU", "red_limit", "start:10 stop:10 monitor:10:10"),
    ("pacemaker/ping", "host_list", "start:60 stop:20 monitor:60:10"),
];

/// A shell that sees only the CIB file `cib.xml` in `folder`, and no cluster or system bus.
pub fn shell(folder: &Path) -> Command {
    let tools = installed();
    let mut shell = Command::new("/bin/sh");
    shell.current_dir(folder).env_clear().envs([
        ("PATH", format!("{tools}:/usr/bin:/bin").as_str()),
        ("TZ", "UTC"),
        ("HOME", folder.to_str().unwrap()),
        ("CIB_file", "cib.xml"),
        ("SYSTOLE_AGENTS", std::env::var("MANUAL_AGENTS").as_deref().unwrap_or(tools)),
        ("SYSTOLE_SOCKET", "/nonexistent/api.sock"),
        ("DBUS_SYSTEM_BUS_ADDRESS", "unix:path=/nonexistent/bus"),
    ]);
    shell
}

/// Written once, before any test forks: a script cannot be executed while a child still holds it open for writing.
fn installed() -> &'static str {
    static FOLDER: OnceLock<&str> = OnceLock::new();
    FOLDER.get_or_init(|| {
        let name = concat!(env!("CARGO_TARGET_TMPDIR"), "/manual");
        let folder = Path::new(name);
        if folder.exists() {
            fs::remove_dir_all(folder).unwrap();
        }
        for (agent, parameters, actions) in AGENTS {
            let path = folder.join("ocf/resource.d").join(agent);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(&path, stub(parameters, actions)).unwrap();
            fs::set_permissions(&path, fs::Permissions::from_mode(0o755)).unwrap();
        }
        let program = env!("CARGO_BIN_EXE_systole");
        assert!(Command::new(program).args(["install-links", name]).output().unwrap().status.success());
        for link in ["systole", "crm"].map(|link| folder.join(link)).iter().filter(|link| !link.exists()) {
            symlink(program, link).unwrap();
        }
        name
    })
}

fn stub(parameters: &str, actions: &str) -> String {
    let mut xml = String::from("<resource-agent name='stub'><version>1.0</version><parameters>");
    for name in parameters.split_whitespace() {
        xml += &format!("<parameter name='{name}'><content type='string'/></parameter>");
    }
    xml += "</parameters><actions>";
    for action in actions.split(' ') {
        let fields: Vec<&str> = action.split(':').collect();
        let interval = fields.get(2).map(|seconds| format!("interval='{seconds}s'")).unwrap_or_default();
        xml += &format!("<action name='{}' timeout='{}s' {interval}/>", fields[0], fields[1]);
    }
    format!("#!/bin/sh\necho \"{xml}</actions></resource-agent>\"\n")
}
