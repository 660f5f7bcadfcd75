//! Installed programs that stop working after the changeover, whether they run now or not.

use std::fs;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use super::assess::Checked;
use super::output;
use super::surroundings::LIBRARIES;

const LINKED: &str = "uses Pacemaker's C libraries, and cannot connect to Systole through them";
const NEEDS_PCS: &str = "works only with the distribution's pcs: do not install systole-pcs if you need it";

/// Packages whose dependencies do not show the problem.
const KNOWN: [(&[&str], &str); 3] = [
    (&["pcs-snmp", "pcs-web-ui", "cockpit-ha-cluster"], NEEDS_PCS),
    (
        &["hawk", "hawk2", "hawk-apiserver"],
        "gets its live updates through Pacemaker's C libraries: use Systole's web console",
    ),
    (&["pacemaker-cts"], "tests Pacemaker's own daemons"),
];

/// Source packages that use the libraries without harm: the daemon answers sbd, and Systole replaces the others' programs.
const HANDLED: [&str; 4] = ["pacemaker", "sbd", "dlm", "libdlm"];

/// Programs name their libraries and imports near their start.
const HEAD_BYTES: u64 = 1 << 20;

pub(super) fn programs() -> Checked {
    let is_debian = Path::new("/etc/debian_version").exists();
    let list = match is_debian {
        true => output(
            "dpkg-query",
            &["-W", "-f", "${db:Status-Status}\t${Package}\t${source:Package}\t${Depends}\n"],
        ),
        false => output("rpm", &["-qa", "--qf", "installed\t%{NAME}\t%{SOURCERPM}\t[%{REQUIRENAME} ]\n"]),
    };
    let mut found: Vec<String> = list?.lines().filter_map(|line| of_package(line, is_debian)).collect();
    found.sort();
    // the plugin in systole-pcs reaches only the distribution's sos
    let other_sos =
        ["/usr/local/bin/sos", "/snap/bin/sos"].into_iter().filter(|it| is_debian && Path::new(it).exists());
    found.extend(other_sos.map(|it| {
        format!("{it} collects no cluster data beside the stand-in package pcs: use the distribution's sos")
    }));
    let prefixes = entries(Path::new("/opt")).into_iter().chain(["/usr/local".into()]);
    let files = prefixes.flat_map(|it| [it.join("bin"), it.join("sbin")]).flat_map(|it| entries(&it));
    for file in files.filter(|it| it.is_file()) {
        match head(&file) {
            Ok(head) => found.extend(of_file(&head).map(|problem| format!("{} {problem}", file.display()))),
            Err(error) => found.push(format!("{} was not checked: {error}", file.display())),
        }
    }
    Ok(found)
}

/// The line has the state, name, source and dependencies.
fn of_package(line: &str, is_debian: bool) -> Option<String> {
    let [state, name, source, needs] = line.split('\t').collect::<Vec<_>>()[..] else { return None };
    if matches!(state, "config-files" | "not-installed") {
        return None;
    }
    // NAME-VERSION-RELEASE.src.rpm
    let source = if is_debian { source } else { source.rsplitn(3, '-').last()? };
    let mut suffixes =
        needs.split(' ').filter_map(|need| LIBRARIES.iter().find_map(|it| need.strip_prefix(it)));
    let is_linked = suffixes.any(|it| it.starts_with(".so") || is_debian && it.starts_with(char::is_numeric));
    let known = KNOWN.iter().find(|(names, _)| names.contains(&name)).map(|(_, problem)| *problem);
    let problem = known.or((is_linked && !HANDLED.contains(&source)).then_some(LINKED))?;
    Some(format!("the package {name} {problem}"))
}

fn of_file(head: &str) -> Option<&'static str> {
    if head.starts_with("\x7fELF") {
        return LIBRARIES.iter().any(|it| head.contains(&format!("\0{it}.so"))).then_some(LINKED);
    }
    let imports_pcs = |line: &str| {
        let mut words = line.trim().split([' ', '.', ',']);
        matches!((words.next(), words.next()), (Some("import" | "from"), Some("pcs")))
    };
    head.lines().any(imports_pcs).then_some(NEEDS_PCS)
}

fn entries(folder: &Path) -> Vec<PathBuf> {
    let mut all = Vec::from_iter(fs::read_dir(folder).into_iter().flatten().flatten().map(|it| it.path()));
    all.sort();
    all
}

fn head(file: &Path) -> io::Result<String> {
    let mut bytes = Vec::new();
    fs::File::open(file)?.take(HEAD_BYTES).read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn packages_are_found_by_name_or_dependency() {
        for (line, is_debian, is_found) in [
            ("installed;pcs-snmp;pcs;pcs", true, true),
            ("config-files;pcs-snmp;pcs;pcs", true, false),
            ("installed;agent;agent;libc6 (>= 2), libcib27t64 (>= 1)", true, true),
            ("installed;dlm-controld;dlm;libstonithd26", true, false),
            ("installed;booth;booth;libcrmcommon34", true, false),
            ("installed;pacemaker-mgmt;pacemaker-mgmt-2.1-1.src.rpm;libcib.so.27()(64bit) ", false, true),
            ("installed;pacemaker-cli;pacemaker-2.1-1.src.rpm;libcib.so.27()(64bit) ", false, false),
            ("installed;other;other-1-1.src.rpm;libpacemaker3 ", false, false),
        ] {
            assert_eq!(of_package(&line.replace(';', "\t"), is_debian).is_some(), is_found, "{line}");
        }
    }

    #[test]
    fn unpackaged_programs_are_found_by_their_content() {
        assert_eq!(of_file("\x7fELF\0libcib.so.27\0"), Some(LINKED));
        assert_eq!(of_file("#!/usr/bin/python3\r\n  from pcs.lib import env\r\n"), Some(NEEDS_PCS));
        assert_eq!(of_file("import pcsc\n# libcib.so\npcs status"), None);
    }
}
