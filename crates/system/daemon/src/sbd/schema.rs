//! The schema that the summary for sbd names (rule 4.60.9). sbd's libraries reject one that they do not know, and try to
//! upgrade one that is older than theirs.

use std::path::Path;

/// All libraries accept it without a schema file. Pacemaker 3 warns at each query that it will be removed.
pub(super) const NONE: &str = "none";

/// The schema that Pacemaker 3 brings, and needs no upgrade of.
const PACEMAKER_3: &str = "pacemaker-4.0";

/// The version in the name of `libcrmcommon.so` in Pacemaker 3.0.0.
const FIRST_LIBRARY: u32 = 68;

/// The schema for the process with this directory in `/proc`.
pub(super) fn for_process(process: &Path) -> &'static str {
    let maps = std::fs::read(process.join("maps")).unwrap_or_default();
    let maps = String::from_utf8_lossy(&maps);
    let version = maps
        .split_once("/libcrmcommon.so.")
        .and_then(|(_, rest)| rest.split(|it: char| !it.is_ascii_digit()).next()?.parse::<u32>().ok());
    let file = process.join(format!("root/usr/share/pacemaker/{PACEMAKER_3}.rng"));
    if version >= Some(FIRST_LIBRARY) && file.exists() { PACEMAKER_3 } else { NONE }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_schema_is_named_only_if_the_library_has_it() {
        let process = tempfile::tempdir().unwrap();
        let with_library = |version: &str| {
            let maps = format!("7f00-7f10 r-xp 0 08:01 42 /usr/lib/libcrmcommon.so.{version}\n");
            std::fs::write(process.path().join("maps"), maps).unwrap();
            for_process(process.path())
        };
        assert_eq!(for_process(process.path()), NONE);
        assert_eq!(with_library("68.0.0"), NONE);
        let schemas = process.path().join("root/usr/share/pacemaker");
        std::fs::create_dir_all(&schemas).unwrap();
        std::fs::write(schemas.join("pacemaker-4.0.rng"), "").unwrap();
        assert_eq!(with_library("68.0.0"), PACEMAKER_3);
        assert_eq!(with_library("34.11.1"), NONE);
    }
}
