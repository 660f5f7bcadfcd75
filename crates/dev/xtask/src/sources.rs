//! Which changes void the pass of a check. The rule lists what cannot affect it, so any new crate or file counts.

use std::collections::BTreeSet;
use std::fs;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use test_support::program;

use crate::system::{TWIN, is_on_packages};

/// Environment variables that change what a test checks.
const SELECTORS: [&str; 12] = [
    test_support::BUILT_PACKAGES,
    "LIVE_ONLY",
    "ONLY",
    "SEED",
    "CHANGES",
    "REMOTES",
    "MANUAL_AGENTS",
    "JOURNEYS",
    "UPDATE",
    "REFERENCE",
    "SYSTOLE_RERECORD",
    "RUSTFLAGS",
];

const RANDOM_FAULTS: &str = "random/known-faults.list";

/// Below `crates/`: what only reports on a cluster. The gate tests it, and grades the soak's records with it.
const REPORTING: &[&str] = &["analysis/view/", "analysis/grader/", "frontends/console/"];
/// The simulator cannot depend on these layers.
const OUTSIDE_THE_SIMULATOR: &[&str] = &["system/", "frontends/", "dev/"];
/// Neither in the program nor in the harness of the system tests.
const TOOLS: &[&str] = &["dev/benchmarks/", "dev/compare/", "dev/fuzz/"];
/// A release adds its samples to these, for `cargo test`.
const SAMPLES: &[&str] = &["analysis/simulator/tests/messages/", "dev/test-data/state/"];

/// What a check exercises.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    /// Every file. Only this scope includes the version.
    Everything,
    /// All but the documents and the system tests.
    Code,
    /// The simulator and the crates that decide.
    Search,
    /// The program, the harness, and the test's own script and pages.
    SystemTest,
    /// The same without [`REPORTING`].
    SoakTest,
}

impl Scope {
    /// Whether a change to this file voids the pass of a check.
    pub fn covers(self, root: &Path, check: &str, file: &str) -> bool {
        let inside = file.strip_prefix("crates/").unwrap_or_default();
        let is_in = |folders: &[&str]| folders.iter().any(|it| inside.starts_with(it));
        let is_crate_test = inside.split('/').nth(2) == Some("tests") && !is_in(&["dev/system-tests/"]);
        match self {
            Scope::Everything => true,
            _ if is_in(SAMPLES) || file == "CHANGELOG.md" || file.starts_with(".github/") => false,
            Scope::Code => !is_document(file) && !is_in(&["dev/system-tests/"]),
            Scope::Search | Scope::SoakTest if is_in(REPORTING) => false,
            Scope::Search => !is_document(file) && !is_in(OUTSIDE_THE_SIMULATOR),
            Scope::SystemTest | Scope::SoakTest => {
                !is_in(TOOLS) && !is_crate_test && is_used(root, check, file)
            }
        }
    }

    /// A hash of the covered files that git does not ignore, the compiler, a given program and the [`SELECTORS`].
    pub fn fingerprint(self, root: &Path, check: &str) -> Result<u64, String> {
        let output = |name: &str, arguments: &[&str]| {
            let output = program::in_workspace(root, name).args(arguments).output().ok()?;
            output.status.success().then(|| String::from_utf8_lossy(&output.stdout).into_owned())
        };
        let listed = output("git", &["ls-files", "-z", "--cached", "--others", "--exclude-standard"])
            .filter(|list| !list.is_empty());
        let listed = listed.ok_or("'git ls-files' lists no sources: this run needs a git checkout")?;
        let mut hasher = DefaultHasher::new();
        for name in
            BTreeSet::from_iter(listed.split_terminator('\0').filter(|it| self.covers(root, check, it)))
        {
            let file = root.join(name);
            if let (Ok(mut content), Ok(metadata)) = (fs::read(&file), file.metadata()) {
                if self != Scope::Everything && ["Cargo.toml", "Cargo.lock"].contains(&name) {
                    content = without_version(&String::from_utf8_lossy(&content)).into_bytes();
                }
                (name, relevant_content(check, &file, content), metadata.mode()).hash(&mut hasher);
            }
        }
        let given = program::given().and_then(|it| fs::read(it).ok());
        (given, output("rustc", &["--version"]), SELECTORS.map(std::env::var_os)).hash(&mut hasher);
        Ok(hasher.finish())
    }
}

fn is_document(file: &str) -> bool {
    file.starts_with("docs/") || file.starts_with("spec/") || !file.contains('/') && file.ends_with(".md")
}

/// The workspace's manifest or lock file. The versions of dependencies stay.
fn without_version(text: &str) -> String {
    let tables = text.split("\n[").flat_map(|table| {
        let is_own = table.starts_with("workspace.package]")
            || table.starts_with("[package]]") && !table.contains("\nsource = ");
        table.split_inclusive('\n').filter(move |line| !(is_own && line.starts_with("version = ")))
    });
    tables.collect()
}

/// False for the scripts and data of other system tests, and for pages that this one does not type.
fn is_used(root: &Path, test: &str, file: &str) -> bool {
    /// Paths in `system-tests` that only some tests use, and a part of the names of those.
    const PRIVATE: [(&str, &str); 8] = [
        ("acceptance/", "acceptance::"),
        ("src/acceptance/", "acceptance::"),
        ("twin/", TWIN),
        ("src/twin/", TWIN),
        (RANDOM_FAULTS, "random::"),
        ("machines/outage/", "-outage"),
        ("machines/upgrade/", "machines::upgrade"),
        ("vms/storage/", "vms::"),
    ];
    let inside = file.strip_prefix("crates/dev/system-tests/").unwrap_or_default();
    if PRIVATE.iter().any(|(path, users)| inside.starts_with(path) && !test.contains(users)) {
        return false;
    }
    // the name of a test may continue with its hosts and its peer
    let is_own = |script: &str| format!("{test}-").starts_with(&format!("{}-", script.replace('/', "::")));
    if let Some(script) = inside.strip_suffix(".txt").filter(|script| script.matches('/').count() == 1) {
        return is_own(script) || test == TWIN && script.starts_with("twin/");
    }
    let types_pages = || {
        let script = root.join(format!("crates/dev/system-tests/{}.txt", test.replace("::", "/")));
        std::fs::read_to_string(script).is_ok_and(|text| text.contains("\npage ") || text.contains("{{../"))
    };
    !is_document(file) || is_on_packages(test) && (file.starts_with("docs/guides/") || types_pages())
}

/// What a test uses of a file: all of it, except the known faults of other random scripts.
fn relevant_content(test: &str, file: &Path, content: Vec<u8>) -> Vec<u8> {
    let Some(script) = test.strip_prefix("random::").filter(|_| file.ends_with(RANDOM_FAULTS)) else {
        return content;
    };
    let is_own = |line: &&str| line.trim_start().split([' ', ':']).next() == Some(script);
    String::from_utf8_lossy(&content).split_inclusive('\n').filter(is_own).collect::<String>().into_bytes()
}

#[cfg(test)]
mod tests {
    use super::Scope::{Code, Everything, Search, SoakTest, SystemTest};
    use super::*;

    test_data::needs_program!(
        "git",
        #[test]
        fn a_change_to_cluster_voids_the_soak_and_a_new_version_does_not() {
            const ALL: [Scope; 5] = [Everything, Code, SystemTest, SoakTest, Search];
            let folder = tempfile::tempdir().unwrap();
            let root = folder.path();
            let run = |script: &str| {
                let script = format!("edit() {{ mkdir -p $(dirname $1); echo 1 >>$1; }}; {script}");
                program::succeed(program::in_workspace(root, "sh").args(["-ec", &script])).unwrap();
                ALL.map(|scope| scope.fingerprint(root, "random::seed1-3x100").unwrap())
            };
            for name in ["Cargo.toml", "Cargo.lock"] {
                fs::copy(test_support::workspace_root().join(name), root.join(name)).unwrap();
            }
            let mut before = run("git init -q; echo built >.gitignore");
            let next = |line| format!(r#"sed -i '/^{line}/{{n;s/.*/version = "99.0.0"/}}' Cargo.*"#);
            for (script, voided) in [
                ("touch built; git add Cargo.toml", 0),
                (&next(".workspace.package"), 1),
                (&next(r#"name = "cluster""#), 1),
                ("edit CHANGELOG.md; edit crates/analysis/simulator/tests/messages/6.txt", 1),
                ("edit crates/dev/test-data/state/9.tar.xz; edit README.md", 1),
                ("edit crates/system/daemon/tests/openapi-promised.txt", 2),
                ("edit crates/analysis/view/src/incidents/mod.rs", 3),
                ("edit crates/system/daemon/src/lib.rs", 4),
                ("edit crates/core/cluster/src/lib.rs", 5),
                ("edit crates/core/cluster/src/lib.rs", 5),
                ("edit crates/analysis/new/src/lib.rs", 5),
                (&next(r#"name = "serde""#), 5),
            ] {
                let after = run(script);
                let changed = (0..ALL.len()).filter(|it| after[*it] != before[*it]).map(|it| ALL[it]);
                assert_eq!(Vec::from_iter(changed), ALL[..voided], "{script}");
                before = after;
            }
        }
    );

    #[test]
    fn a_random_test_depends_only_on_its_own_known_faults() {
        let list = b"# why\nshort 1: false-up\nshort-pacemaker 2: false-up\nshort: growth\n";
        let used = |test, file| relevant_content(test, Path::new(file), list.to_vec());
        assert_eq!(used("random::short", RANDOM_FAULTS), b"short 1: false-up\nshort: growth\n");
        assert_eq!(used("random::short", "random/short.steps"), list);
        assert_eq!(used("unit", RANDOM_FAULTS), list);
    }

    #[test]
    fn a_system_test_depends_on_the_harness_its_script_and_its_pages() {
        for (test, file, is_wanted) in [
            ("lab::losses", "crates/dev/system-tests/shell/cluster.sh", true),
            ("lab::losses", "crates/core/scheduler/src/lib.rs", true),
            ("lab::losses", "docs/guides/sbd.md", false),
            ("remote::node-2.1.5", "crates/dev/system-tests/remote/node.txt", true),
            ("remote::node", "crates/dev/system-tests/remote/guest.txt", false),
            ("twin::life", "crates/dev/system-tests/twin/lists/accepted.txt", true),
            ("lab::losses", "crates/dev/system-tests/twin/lists/accepted.txt", false),
            ("lab::losses", "crates/dev/system-tests/random/known-faults.list", false),
            ("random::short", "crates/dev/system-tests/random/known-faults.list", true),
            ("machines::upgrade-rolling", "crates/dev/system-tests/machines/upgrade/node.part", true),
            ("vms::disk-shared", "crates/dev/system-tests/vms/storage/disk-hosts.part", true),
            ("disks::shared", "crates/dev/system-tests/vms/storage/disk-hosts.part", false),
            ("twin::", "crates/dev/system-tests/twin/life.txt", true),
            ("random::seed1-3x100", "crates/analysis/grader/src/lib.rs", false),
            ("random::seed1-3x100", "docs/guides/postgresql.md", true),
            ("machines::setup", "README.md", true),
            ("machines::first-cluster", "docs/getting-started.md", true),
            ("machines::galera", "README.md", false),
            ("machines::galera", "docs/guides/galera.md", true),
        ] {
            let scope = crate::full::scope_of(test);
            assert_eq!(
                scope.covers(&test_support::workspace_root(), test, file),
                is_wanted,
                "{test}: {file}"
            );
        }
    }
}
