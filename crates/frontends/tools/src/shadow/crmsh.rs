//! Debian's crmsh 4.4 was made for Pacemaker 2.1: it resets a shadow copy without `--force`. Other callers need that option,
//! as with Pacemaker 3.

use std::path::Path;

/// Whether crmsh has run this command, itself or through a shell.
pub fn is_caller() -> bool {
    let callers = std::iter::successors(Some(std::os::unix::process::parent_id()), |id| parent_of(*id));
    callers
        .take(2)
        .any(|id| std::fs::read_to_string(format!("/proc/{id}/cmdline")).is_ok_and(|it| is_crmsh(&it)))
}

fn parent_of(id: u32) -> Option<u32> {
    let status = std::fs::read_to_string(format!("/proc/{id}/status")).ok()?;
    status.lines().find_map(|line| line.strip_prefix("PPid:"))?.trim().parse().ok()
}

/// Whether a command line is that of Python running a script `crm`.
fn is_crmsh(line: &str) -> bool {
    let words = line.split('\0').filter(|word| !word.starts_with('-'));
    let mut names = words.map(|word| Path::new(word).file_name().unwrap_or_default().to_string_lossy());
    names.next().is_some_and(|it| it.starts_with("python")) && names.next().is_some_and(|it| it == "crm")
}

#[cfg(test)]
mod tests {
    use super::is_crmsh;

    #[test]
    fn crmsh_is_told_from_other_callers() {
        assert!(is_crmsh("/usr/bin/python3\0/usr/sbin/crm\0cib\0reset\0x\0"));
        assert!(is_crmsh("python3.11\0-s\0bin/crm\0"));
        assert!(!is_crmsh("/usr/bin/python3\0own.py\0crm\0"));
        assert!(!is_crmsh("crm\0cib\0reset\0x\0"));
    }
}
