//! Fetches a new copy beside the data, with a part on each of its file systems.

use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use postgresql_types::{Problem, Report, Root, RootKind, State, size};

use super::repair::{Upstream, run, source};
use super::volumes::{self, Tablespace};
use crate::data::Condition;
use crate::histories::parse_segment;
use crate::instance::Instance;
use crate::notes::{self, Durable, names_in};
use crate::process::seconds;
use crate::promote::Obstacle;
use crate::query::Access;
use crate::storage::layout::{self, Shortage};
use crate::storage::swap::{self, new_copy};

pub struct Plan {
    /// The data directory, this copy's volumes, and the primary's other tablespaces.
    pub roots: Vec<Root>,
    tablespaces: Vec<Tablespace>,
}

/// Why a repair must not write to this directory, which the copy has no link to.
pub fn occupied(instance: &Instance, root: &Root) -> io::Result<Option<Obstacle>> {
    let has_tables = names_in(&root.path)?.iter().any(|it| it.starts_with("PG_"));
    let text = format!("{} has files that are not of this copy, and may be another server's", root.name());
    Ok((has_tables && !instance.storage().is_labelled(root)).then_some((Problem::RepairStopped, text)))
}

impl Plan {
    /// Every root then has a label.
    pub fn make(instance: &Instance, primary: &mut Upstream) -> io::Result<Result<Plan, Obstacle>> {
        let (storage, tablespaces) = (instance.storage(), volumes::tablespaces(&mut primary.server)?);
        let own = storage.roots()?;
        let others =
            Vec::from_iter(tablespaces.iter().map(|it| it.root.clone()).filter(|it| !own.contains(it)));
        let roots = [own, others.clone()].concat();
        if let Some(obstacle) = volumes::provide(instance, &others) {
            return Ok(Err(obstacle));
        }
        if let Some((root, fault)) = layout::faults(&roots).first() {
            return Ok(Err((Problem::RepairStopped, fault.text(root))));
        }
        for root in &others {
            if let Some(obstacle) = occupied(instance, root)? {
                return Ok(Err(obstacle));
            }
        }
        roots.iter().try_for_each(|it| storage.label(it))?;
        Ok(Ok(Plan { roots, tablespaces }))
    }

    /// The bytes of the primary's data for each root.
    fn sizes(&self, instance: &Instance, primary: &Upstream) -> io::Result<Vec<(Root, u64)>> {
        let mut asker = instance.connect(&primary.answer.name, Access::Plain, seconds(600))?;
        let mut ask = |query: &str| {
            let [bytes] = asker.session.row(query)?;
            bytes.parse::<u64>().map_err(io::Error::other)
        };
        let mut rest = ask("SELECT sum(pg_database_size(oid))::bigint FROM pg_database")?;
        let mut sizes = Vec::new();
        for Tablespace { oid, root } in &self.tablespaces {
            let bytes = ask(&format!("SELECT coalesce(pg_tablespace_size({oid}::oid), 0)"))?;
            rest = rest.saturating_sub(bytes);
            sizes.push((root.clone(), bytes));
        }
        let others = self.roots.iter().filter(|it| it.kind != RootKind::Tablespace);
        Ok(others
            .map(|it| (it.clone(), if it.kind == RootKind::Data { rest } else { 0 }))
            .chain(sizes)
            .collect())
    }

    /// Only the old copy of an earlier repair is deleted for it, and WAL that was kept for other members.
    pub fn make_room(&self, instance: &Instance, primary: &Upstream) -> io::Result<()> {
        let (storage, sizes) = (instance.storage(), self.sizes(instance, primary)?);
        swap::clean(&storage, &self.roots)?;
        if layout::shortage(&sizes)?.is_some() && !instance.durable.has(Durable::Unproven) {
            swap::remove_old_copy(&storage, &self.roots)?;
        }
        if let Some(shortage) = layout::shortage(&sizes)? {
            remove_kept_wal(instance, &shortage)?;
        }
        layout::shortage(&sizes)?.map_or(Ok(()), |Shortage { needed, directory, .. }| {
            Err(io::Error::other(format!(
                "it needs {} of free space in {}",
                size(needed),
                directory.display()
            )))
        })
    }

    pub fn fetch(&self, instance: &Instance, primary: &Upstream) -> io::Result<()> {
        let (storage, new) = (instance.storage(), new_copy(&instance.layout().root()));
        let mut command = instance.program("pg_basebackup");
        command.args([
            "-w",
            "--progress",
            "--checkpoint=fast",
            "--no-manifest",
            "-d",
            &source(instance, primary),
        ]);
        command.arg("-D").arg(&new);
        for root in self.roots.iter().filter(|it| it.kind == RootKind::Wal) {
            command.arg("--waldir").arg(new_copy(root));
        }
        for Tablespace { root, .. } in &self.tablespaces {
            let escaped = |path: &Path| path.to_string_lossy().replace('=', "\\=");
            command.arg("-T").arg(format!("{}={}", escaped(&root.path), escaped(&new_copy(root))));
        }
        let show = |percent: u8| {
            instance.publish(
                &Report { progress: Some(percent - percent % 5), ..Report::new(State::Copying) },
                None,
            )
        };
        let fetched = run(instance, &mut command, show).and_then(|()| {
            let timeline = format!("START TIMELINE: {}", primary.answer.history.timeline);
            if fs::read_to_string(new.join("backup_label"))?.lines().all(|it| it != timeline) {
                return Err(io::Error::other("the primary has changed meanwhile"));
            }
            swap::correct_links(&storage, &self.roots[1..])?;
            notes::write(&new.join("standby.signal"), b"", true)?;
            swap::begin(&storage, &self.roots)
        });
        fetched.inspect_err(|_| drop(swap::clean(&storage, &self.roots)))
    }
}

/// Deletes the segments before the last checkpoint, if that gives the room. This copy needs none of them, unless they await archiving.
fn remove_kept_wal(instance: &Instance, shortage: &Shortage) -> io::Result<()> {
    let directory = instance.data("pg_wal");
    if instance.condition()? != Condition::Usable
        || instance.durable.has(Durable::Unproven)
        || fs::metadata(&directory)?.dev() != shortage.device
    {
        return Ok(());
    }
    let control = instance.control()?;
    let is_kept = |name: &String| {
        parse_segment(name, control.segment_size).is_some_and(|it| it.1 < control.redo / control.segment_size)
            && !directory.join(format!("archive_status/{name}.ready")).exists()
    };
    let mut kept = Vec::from_iter(names_in(&directory)?.into_iter().filter(is_kept));
    if shortage.free + kept.len() as u64 * control.segment_size < shortage.needed {
        return Ok(());
    }
    instance.log(format!("deleting {} WAL files from before the last checkpoint, to make room", kept.len()));
    kept.sort();
    for name in kept {
        notes::remove(&directory.join(&name))?;
        notes::remove(&directory.join(format!("archive_status/{name}.done")))?;
    }
    Ok(())
}
