//! What Debian's Pacemaker libraries make of the answers for sbd. sbd itself could reset this machine, so `crm_mon` asks
//! in its place, in a network namespace.

use super::*;

const CRM_MON: &str = "/usr/sbin/crm_mon";

pub fn requirements() -> Result<(), String> {
    harness::as_root()?;
    test_support::packages::install_only(&["pacemaker-cli-utils"])
}

pub fn sbd_learns_the_health_of_its_node((): ()) {
    let isolated = std::thread::spawn(|| {
        // SAFETY: it only affects the sockets that this thread and its children create
        assert_eq!(unsafe { libc::unshare(libc::CLONE_NEWNET) }, 0);
        follow_health();
    });
    isolated.join().unwrap();
}

fn follow_health() {
    let mut cluster = Cluster::without(3, &[1, 3]);
    let environment = [("SBD_OPTS", "-d /nonexistent -n host1"), ("SBD_SYNC_RESOURCE_STARTUP", "no")];
    cluster.start_with(1, &environment);
    let client = renamed_crm_mon(cluster.directory.path());
    let shows = |texts: &[&str]| {
        wait(&format!("{texts:?}"), || {
            status(&mut Command::new(&client)).filter(|shown| texts.iter().all(|text| shown.contains(text)))
        })
    };
    let healthy = ["partition with quorum", "Online: [ host1 ]"];
    shows(&healthy);

    assert_eq!(status(&mut Command::new(CRM_MON)), None);
    let ping = |user| Command::new("/usr/sbin/crmadmin").arg("--pacemakerd").uid(user).output().unwrap();
    assert!(String::from_utf8_lossy(&ping(0).stdout).contains("running"));
    assert!(!ping(65534).status.success());

    cluster.kill(1);
    assert_eq!(status(&mut Command::new(&client)), None);
    let libraries = only_old_libqb_name(cluster.directory.path());
    cluster
        .start_with(1, &[environment[0], environment[1], ("LD_LIBRARY_PATH", libraries.to_str().unwrap())]);
    shows(&healthy);

    let node = r#"<node id="1"><instance_attributes id="a"><nvpair id="t" name="terminate" value="true"/></instance_attributes></node>"#;
    change(&mut cluster.client(1), CibOperation::Modify, "nodes", node);
    shows(&["host1: UNCLEAN"]);
    cluster.kill(2);
    shows(&["partition WITHOUT quorum"]);
}

/// A directory that hides libqb, and has it under its name on RHEL 8.
fn only_old_libqb_name(directory: &Path) -> PathBuf {
    let libraries = directory.join("libraries");
    std::fs::create_dir(&libraries).unwrap();
    std::fs::write(libraries.join("libqb.so.100"), "").unwrap();
    let real = format!("/usr/lib/{}-linux-gnu/libqb.so.100", std::env::consts::ARCH);
    std::os::unix::fs::symlink(real, libraries.join("libqb.so.0")).unwrap();
    libraries
}

/// A copy that registers under a name like sbd's.
fn renamed_crm_mon(directory: &Path) -> PathBuf {
    let copy = directory.join("sbd_mon");
    std::fs::copy(CRM_MON, &copy).unwrap();
    let mut rename = Command::new("sed");
    assert!(rename.args(["-i", r"s/crm_mon\x00/sbd_mon\x00/g"]).arg(&copy).status().unwrap().success());
    copy
}

fn status(crm_mon: &mut Command) -> Option<String> {
    let output = crm_mon.args(["-1", "--exclude=fencing"]).output().unwrap();
    // its exit code is 0 even if it gets no CIB
    String::from_utf8(output.stdout).ok().filter(|shown| shown.contains("Cluster Summary"))
}
