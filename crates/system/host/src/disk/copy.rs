//! Copies the data to the disk and back, with `cp` and `tar`. The command itself runs this, because it can take hours.

use std::fs::{self, File};
use std::io::{self, Read, Seek};
use std::os::unix::fs::DirBuilderExt;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use super::filesystem::{self, Content};
use super::record::Store;
use super::tools::{self, run};
use super::{Disk, directory, refusal};
use crate::Places;

/// Between two reports of the progress.
const INTERVAL: Duration = Duration::from_secs(2);

/// Gets `Copied` or `Compared`, and the bytes so far.
pub type Progress<'a> = &'a dyn Fn(&str, u64);

/// Replaces what the disk has by a copy of the directory, and compares the two. A committed disk is left alone.
///
/// # Errors
/// The directory is in use, or the copy has failed or differs.
pub fn to_disk(places: &Places, service: &str, progress: Progress<'_>) -> io::Result<()> {
    crate::guard::check("copy data to a disk")?;
    let store = Store::new(places, service)?;
    let _turn = store.await_turn(false)?;
    let mut record = store.require()?;
    let (disk, target) = (record.disk.clone(), super::private_mount(service));
    match filesystem::content(&disk)? {
        Content::Committed => return Ok(()),
        Content::Filling if !record.is_set_aside => {}
        other => return Err(filesystem::unexpected(&disk, &other)),
    }
    record.is_copied = false;
    store.save(&record)?;
    directory::check(places, &disk.directory)?;
    directory::refuse_users(&disk.directory, &directory::users(&disk.directory))?;
    mount(&disk, &target)?;
    // this also removes lost+found, which some databases take for one of their own directories
    run(&["find", &target.to_string_lossy(), "-xdev", "-mindepth", "1", "-delete"])?;
    copy(&disk.directory, &target, progress)?;
    // the comparison has to read the disk, and not the page cache
    run(&["umount", &target.to_string_lossy()])?;
    mount(&disk, &target)?;
    compare(&disk.directory, &target, None, progress)?;
    directory::refuse_users(&disk.directory, &directory::users(&disk.directory))?;
    record.is_copied = true;
    store.save(&record)
}

fn mount(disk: &Disk, target: &Path) -> io::Result<()> {
    if !filesystem::is_mounted_on(disk, target) {
        fs::create_dir_all(target)?;
        run(&["mount", "-t", "ext4", &disk.volume(), &target.to_string_lossy()])?;
    }
    match filesystem::is_mounted_on(disk, target) {
        true => Ok(()),
        false => Err(refusal(format!("{} is not mounted on {}", disk.volume(), target.display()))),
    }
}

/// Forgets an earlier copy from the disk, because the service may have run since.
///
/// # Errors
/// The record cannot be written.
pub fn distrust_returned(places: &Places, service: &str) -> io::Result<()> {
    let store = Store::new(places, service)?;
    let _turn = store.await_turn(false)?;
    let mut record = store.require()?;
    record.is_returned = false;
    store.save(&record)
}

/// Copies the mounted disk to a new directory beside it, and compares the two.
///
/// # Errors
/// The disk is not mounted or is in use, or the copy has failed or differs. The new directory is removed then.
pub fn from_disk(places: &Places, service: &str, progress: Progress<'_>) -> io::Result<()> {
    crate::guard::check("copy data from a disk")?;
    distrust_returned(places, service)?;
    let store = Store::new(places, service)?;
    let _turn = store.await_turn(false)?;
    let mut record = store.require()?;
    let (disk, target) = (record.disk.clone(), directory::returning(&record.disk));
    if !filesystem::is_mounted_on(&disk, &disk.directory) {
        return Err(refusal(format!("{} is not mounted on {}", disk.volume(), disk.directory.display())));
    }
    directory::refuse_users(&disk.directory, &lasting_users(&disk.directory))?;
    // its name has the disk's id, so it can only be an earlier attempt
    let discard = || run(&["rm", "-rf", "--one-file-system", &target.to_string_lossy()]);
    discard()?;
    fs::DirBuilder::new().mode(0o700).create(&target)?;
    let status_files = status_files(service);
    let copied = copy(&disk.directory, &target, progress).and_then(|()| {
        compare(&disk.directory, &target, Some(&status_files), progress)?;
        // it stays if a file system check has put something into it
        let _ = fs::remove_dir(target.join("lost+found"));
        remove_matching(&target, &status_files)
    });
    if let Err(error) = copied {
        let _ = discard();
        return Err(error);
    }
    record.is_returned = true;
    store.save(&record)
}

/// A pattern for the files that the monitor of the file system keeps rewriting. The agent appends each host's name.
fn status_files(service: &str) -> String {
    format!("{}_*", change::disks::status_file(service))
}

fn remove_matching(directory: &Path, pattern: &str) -> io::Result<()> {
    run(&["find", &directory.to_string_lossy(), "-maxdepth", "1", "-type", "f", "-name", pattern, "-delete"])
        .map(drop)
}

/// Without the monitor of the file system, which has a file open for a moment.
fn lasting_users(directory: &Path) -> Vec<directory::User> {
    let mut users = directory::users(directory);
    if !users.is_empty() {
        std::thread::sleep(Duration::from_secs(1));
        users = directory::users(directory);
    }
    users
}

/// The bytes that are free for a copy beside the data directory, with those of an earlier attempt.
///
/// # Errors
/// Its parent cannot be examined.
pub fn room_for_return(disk: &Disk) -> io::Result<u64> {
    let space = rustix::fs::statvfs(disk.directory.parent().unwrap_or(&disk.directory))?;
    Ok(space.f_bavail * space.f_frsize
        + directory::inventory(&directory::returning(disk)).map_or(0, |it| it.bytes))
}

/// With owners, ACLs, attributes, links and holes, also of the top directory.
fn copy(source: &Path, target: &Path, progress: Progress<'_>) -> io::Result<()> {
    let mut errors = tempfile::tempfile()?;
    // --archive alone would ignore attributes that it cannot copy
    let mut command = child("cp", &errors)?;
    command
        .args(["--archive", "--preserve=xattr", "--one-file-system", "--no-target-directory"])
        .arg(source)
        .arg(target);
    if !watch(command.spawn()?, &|bytes| progress("Copied", bytes))? {
        return Err(refusal(format!("the copy has failed: {}", said(&mut errors)?)));
    }
    Ok(rustix::fs::syncfs(File::open(target)?)?)
}

/// Compares content, size, mode, owner, time and links of each file in `source` with that in `other`.
fn compare(source: &Path, other: &Path, excluded: Option<&str>, progress: Progress<'_>) -> io::Result<()> {
    let mut errors = tempfile::tempfile()?;
    let common = ["--file=-", "--numeric-owner", "--blocking-factor=128", "--directory"];
    let mut reader = child("tar", &errors)?;
    reader.arg("--create").args(common).arg(source).args(["--sparse", "--warning=no-file-ignored"]);
    reader.args(excluded.map(|name| format!("--exclude=./{name}"))).arg(".");
    let mut reader = reader.stdout(Stdio::piped()).spawn()?;
    let archive = reader.stdout.take().ok_or_else(|| refusal("tar has no output"))?;
    let mut comparer =
        child("tar", &errors)?.arg("--compare").args(common).arg(other).stdin(archive).spawn()?;
    let is_read = watch(reader, &|bytes| progress("Compared", bytes))?;
    match comparer.wait()?.success() && is_read {
        true => Ok(()),
        false => Err(refusal(format!("the copy differs from the original: {}", said(&mut errors)?))),
    }
}

/// A program that ends with this process, even if that is killed.
fn child(program: &str, output: &File) -> io::Result<Command> {
    let mut command = tools::command(program);
    command.stdout(output.try_clone()?).stderr(output.try_clone()?);
    // SAFETY: the closure makes one system call, which is safe between fork and exec.
    unsafe {
        command.pre_exec(|| {
            Ok(rustix::process::set_parent_process_death_signal(Some(rustix::process::Signal::KILL))?)
        });
    }
    Ok(command)
}

/// Waits for the program, and reports how much it has read. Gives whether it has succeeded.
fn watch(mut child: Child, report: &dyn Fn(u64)) -> io::Result<bool> {
    let mut reported = Instant::now();
    loop {
        if let Some(status) = child.try_wait()? {
            return Ok(status.success());
        }
        if reported.elapsed() > INTERVAL {
            let counters = fs::read_to_string(format!("/proc/{}/io", child.id())).unwrap_or_default();
            counters
                .lines()
                .find_map(|it| it.strip_prefix("rchar: ")?.parse().ok())
                .into_iter()
                .for_each(report);
            reported = Instant::now();
        }
        std::thread::sleep(Duration::from_millis(20));
    }
}

/// The first messages of a program.
fn said(output: &mut File) -> io::Result<String> {
    let mut text = Vec::new();
    output.rewind()?;
    output.take(4096).read_to_end(&mut text)?;
    Ok(Vec::from_iter(String::from_utf8_lossy(&text).lines().take(3)).join("; "))
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};

    use super::*;

    #[test]
    fn only_the_status_files_of_the_monitor_may_change_during_a_copy() {
        let root = tempfile::tempdir().unwrap();
        let (source, target) = (root.path().join("source"), root.path().join("target"));
        fs::create_dir_all(source.join("sub")).unwrap();
        let own = [".alive-shop-files_node1", ".alive-shop-files_node2.example.com"];
        let others = ["data", ".alive-mail-files_node1", "sub/.alive-shop-files_node1"];
        let pattern = status_files("shop");
        for changed in own.iter().chain(&others) {
            own.iter().chain(&others).for_each(|name| fs::write(source.join(name), "old").unwrap());
            let _ = fs::remove_dir_all(&target);
            copy(&source, &target, &|_, _| {}).unwrap();
            fs::write(source.join(changed), "newer").unwrap();
            let is_equal = compare(&source, &target, Some(&pattern), &|_, _| {}).is_ok();
            assert_eq!(is_equal, own.contains(changed), "{changed}");
        }
        remove_matching(&target, &pattern).unwrap();
        assert!(
            own.iter().all(|it| !target.join(it).exists())
                && others.iter().all(|it| target.join(it).exists())
        );
    }

    #[test]
    fn a_copy_keeps_links_holes_and_modes_and_each_difference_is_found() {
        let root = tempfile::tempdir().unwrap();
        let (source, target) = (root.path().join("source"), root.path().join("target"));
        fs::DirBuilder::new().mode(0o750).create(&source).unwrap();
        fs::write(source.join(".hidden\nname"), "one").unwrap();
        fs::write(source.join("a"), "two").unwrap();
        fs::hard_link(source.join("a"), source.join("b")).unwrap();
        symlink("nowhere", source.join("link")).unwrap();
        File::create(source.join("holes")).unwrap().set_len(64 << 20).unwrap();
        let _socket = std::os::unix::net::UnixListener::bind(source.join("socket"));
        let copied = || {
            let _ = fs::remove_dir_all(&target);
            fs::create_dir(&target).unwrap();
            copy(&source, &target, &|_, _| {}).unwrap();
        };
        let is_equal = || compare(&source, &target, None, &|_, _| {}).is_ok();
        copied();
        assert!(is_equal());
        assert_eq!(target.metadata().unwrap().mode(), source.metadata().unwrap().mode());
        assert_eq!(target.join("a").metadata().unwrap().nlink(), 2);
        assert!(target.join("holes").metadata().unwrap().blocks() < 100);

        let same_size_and_time = || {
            fs::write(target.join("a"), "owt").unwrap();
            let time = source.join("a").metadata().unwrap().modified().unwrap();
            File::open(target.join("a")).unwrap().set_modified(time).unwrap();
        };
        let missing = || fs::remove_file(target.join("link")).unwrap();
        let mode = || fs::set_permissions(target.join("a"), fs::Permissions::from_mode(0o707)).unwrap();
        for damage in [&same_size_and_time as &dyn Fn(), &missing, &mode] {
            copied();
            damage();
            assert!(!is_equal());
        }
    }
}
