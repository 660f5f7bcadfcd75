//! Sets `cfg(has_git)` if git is installed. The test harness can only ignore a test at compile time.

fn main() {
    println!("cargo::rustc-check-cfg=cfg(has_git)");
    println!("cargo::rerun-if-changed=build.rs");
    if std::process::Command::new("git").arg("--version").output().is_ok() {
        println!("cargo::rustc-cfg=has_git");
    }
}
