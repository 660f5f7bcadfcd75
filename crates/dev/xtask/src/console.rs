//! The web console's pages: that the built files belong to their sources, and what a browser makes of them.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use test_support::packages;
use test_support::program::succeed;
use test_support::report::Report;

/// Where the pages' sources are.
pub const SOURCES: &str = "crates/frontends/console/ui";

/// The oldest supported release of Node.js, as in `package.json`.
const NODE: u32 = 26;

/// The script with all journeys.
const JOURNEYS: &str = "tests/journeys.mjs";

/// Where the build puts its files, and their names.
pub const ASSETS: &str = "crates/frontends/console/assets";
const BUILT: [&str; 4] = ["index.html", "console.js", "console.css", "icon.svg"];

/// Builds the pages into the program's sources.
///
/// # Errors
/// npm is missing, or a step of it failed.
pub fn build(root: &Path) -> Result<(), String> {
    install_packages(root)?;
    npm(root, &["run", "build"])
}

/// Fails unless Node.js is recent enough. Debian's package is not, so it is never installed.
pub fn require_node() -> Result<(), String> {
    let is_recent = Command::new("node")
        .args(["-p", &format!("parseInt(process.versions.node) >= {NODE}")])
        .output()
        .is_ok_and(|output| String::from_utf8_lossy(&output.stdout).contains("true"));
    match is_recent && is_there("npm") {
        true => Ok(()),
        false => Err(format!("needs Node.js {NODE} or newer, with npm (https://nodejs.org)")),
    }
}

/// Installs the browser. The error says why the console cannot be tested here.
pub fn ready() -> Result<(), String> {
    require_node()?;
    if !test_support::is_root() {
        succeed(Command::new("unshare").args(["--map-root-user", "--mount", "--net", "true"]))
            .map_err(|_| "needs root or user namespaces")?;
    }
    install_browser()
}

/// Checks the pages; as root what is missing is installed.
pub fn test(root: &Path, report: &mut Report) {
    const WHAT: &str = "web console in a browser";
    if let Err(why) = ready() {
        return report.skip(WHAT, why);
    }
    let before = assets(root);
    let written = |path: PathBuf| Some((path.clone(), path.metadata().ok()?.modified().ok()?));
    let times: Vec<_> = BUILT.iter().filter_map(|name| written(root.join(ASSETS).join(name))).collect();
    if let Err(why) = build(root) {
        return report.fail(format!("pages of the web console: {why}"), 1);
    }
    match assets(root) == before {
        true => {
            // else cargo takes them for new, and builds the program again
            for (path, time) in times {
                let _ = std::fs::File::open(path).and_then(|file| file.set_modified(time));
            }
            report.pass(1);
        }
        false => report.fail(
            "the console's built pages were older than their sources; they are new now: commit them",
            1,
        ),
    }
    match in_sandbox(root, JOURNEYS).and_then(|mut quick| succeed(&mut quick)) {
        Ok(()) => report.pass(1),
        Err(why) => report.fail(format!("{WHAT}: {why}"), 1),
    }
}

/// The journeys whose names match a regular expression.
///
/// # Errors
/// A tool is missing, or a journey fails.
pub fn journeys(root: &Path, pattern: &str) -> Result<(), String> {
    install_browser()?;
    install_packages(root)?;
    succeed(in_sandbox(root, JOURNEYS)?.env("JOURNEYS", pattern))
}

/// Prints the console's figures.
///
/// # Errors
/// A tool is missing, or the cluster does not come up.
pub fn bench(root: &Path) -> Result<(), String> {
    install_browser()?;
    install_packages(root)?;
    succeed(in_sandbox(root, "tests/figures.mjs")?.env("PATIENCE", "900"))
}

/// Sources of pages that would turn text into markup.
pub fn raw_markup(root: &Path) -> Vec<String> {
    let (mut found, mut next) = (Vec::new(), vec![root.join(SOURCES).join("src")]);
    while let Some(path) = next.pop() {
        next.extend(std::fs::read_dir(&path).into_iter().flatten().flatten().map(|entry| entry.path()));
        let text = std::fs::read_to_string(&path).unwrap_or_default();
        let used = ["{@html", "innerHTML"].into_iter().filter(|word| text.contains(word));
        found.extend(used.map(|word| format!("{} uses {word}", path.display())));
    }
    found
}

/// A script that drives the browser, with the program as users get it.
fn in_sandbox(root: &Path, script: &str) -> Result<Command, String> {
    let program =
        std::path::absolute(test_support::program::binary(root)?).map_err(|error| error.to_string())?;
    let mut command = Command::new(root.join(SOURCES).join("tests/sandbox.sh"));
    command
        .args(["node", "--test-reporter=spec", script])
        .current_dir(root.join(SOURCES))
        .env("SYSTOLE", program);
    Ok(command)
}

fn install_browser() -> Result<(), String> {
    if is_there("chromium") && ["/bin/ip", "/sbin/ip"].iter().any(|path| Path::new(path).exists()) {
        return Ok(());
    }
    packages::install(&["chromium", "iproute2"])
        .map_err(|why| format!("chromium or iproute2 is missing: {why}"))
}

/// Runs `npm ci`, unless it has already run for these packages and this Node.js.
pub fn install_packages(root: &Path) -> Result<(), String> {
    require_node()?;
    let folder = root.join(SOURCES);
    let mut wanted =
        Command::new("node").arg("--version").output().map_err(|error| format!("node: {error}"))?.stdout;
    for name in ["package.json", "package-lock.json"] {
        wanted.extend(std::fs::read(folder.join(name)).map_err(|error| format!("{name}: {error}"))?);
    }
    let stamp = folder.join("node_modules/.installed");
    if std::fs::read(&stamp).is_ok_and(|installed| installed == wanted) {
        return Ok(());
    }
    npm(root, &["ci", "--ignore-scripts", "--no-audit", "--no-fund"])?;
    std::fs::write(&stamp, wanted).map_err(|error| format!("{}: {error}", stamp.display()))
}

fn assets(root: &Path) -> Vec<Option<Vec<u8>>> {
    BUILT.iter().map(|name| std::fs::read(root.join(ASSETS).join(name)).ok()).collect()
}

pub fn npm(root: &Path, words: &[&str]) -> Result<(), String> {
    succeed(Command::new("npm").args(words).current_dir(root.join(SOURCES)))
}

fn is_there(program: &str) -> bool {
    let known = Command::new(program).arg("--version").stdout(Stdio::null()).stderr(Stdio::null()).status();
    known.is_ok_and(|status| status.success())
}
