//! When the primary's job offers inherited WAL to the archive. `archive.rs` has the steps.
//!
//! `archive_command` fails in the same way for a duplicate and for a broken archive. So a refused file counts as a duplicate only after
//! [`ROUNDS`] refusals, each followed by a success of the server's archiver, which has not failed in between. Until then the primary has
//! [`Mark::Backlog`], and no member notes any progress. The next primary would therefore offer the same files.

use std::io;
use std::thread::{self, JoinHandle};

use postgresql_rule::Mark;

use crate::archive::{self, Unarchived};
use crate::archiver::Archiver;
use crate::instance::Instance;
use crate::query::Server;

const ROUNDS: u32 = 2;

#[derive(Default)]
pub struct Backlog {
    stage: Stage,
    /// The rounds of offers since the archiver last failed on a file of its own.
    rounds: u32,
    /// It has failed on such a file since the last round began.
    has_failed: bool,
}

#[derive(Default)]
enum Stage {
    #[default]
    Untried,
    /// The archive has not worked since the promotion, and the server keeps the files.
    Held,
    /// Gives the files that the archive has refused.
    Offering(JoinHandle<io::Result<Vec<String>>>),
    /// `count`: how many files the archiver had archived at the end of the round.
    Refused { files: Vec<String>, count: u64 },
}

/// What the job knows about the primary.
pub struct Situation<'a> {
    pub timeline: u32,
    pub has_mark: bool,
    /// Commits do not wait for a standby.
    pub is_writable: bool,
    pub archiver: &'a Archiver,
}

impl Backlog {
    pub fn pass(&mut self, instance: &Instance, own: &mut Server, now: &Situation<'_>) -> io::Result<()> {
        let Situation { timeline, archiver, .. } = *now;
        let fails_on_inherited =
            archiver.failed_file.as_ref().is_some_and(|it| archive::is_inherited(it, timeline));
        if !fails_on_inherited && (archiver.failed_file.is_some() || archiver.stuck.is_some()) {
            (self.rounds, self.has_failed) = (0, true);
        }
        if !now.has_mark && !fails_on_inherited {
            return Ok(());
        }
        if !archive::is_working(instance, timeline) {
            return self.wait_for_archive(instance, now, fails_on_inherited);
        }
        if !archiver.has_command || !now.is_writable {
            return Ok(());
        }
        let mut unarchived = match std::mem::take(&mut self.stage) {
            Stage::Offering(thread) if thread.is_finished() => {
                let files =
                    thread.join().map_err(|_| io::Error::other("the archiving thread has failed"))??;
                if files.is_empty() {
                    return self.end(own);
                }
                self.rounds += 1;
                self.stage = Stage::Refused { files, count: archiver.count };
                return Ok(());
            }
            Stage::Untried | Stage::Held if now.has_mark => archive::unarchived(instance, timeline)?,
            Stage::Untried | Stage::Held => Unarchived::default(),
            Stage::Refused { files, count } if count != archiver.count || fails_on_inherited => {
                if self.rounds >= ROUNDS && !fails_on_inherited {
                    instance.log(format!(
                        "the archive works and has refused these files again, so it has them: {}",
                        files.join(" ")
                    ));
                    archive::note_damage(instance, &files)?;
                    return self.end(own);
                }
                Unarchived { files, are_needed: self.has_failed }
            }
            unchanged => {
                self.stage = unchanged;
                return Ok(());
            }
        };
        own.set_mark(Mark::Backlog)?;
        archive::mark_the_rest(instance, timeline, &unarchived)?;
        if fails_on_inherited {
            self.rounds = 0;
            unarchived.files.extend(archive::waiting_inherited(instance, timeline)?);
        }
        self.has_failed = false;
        let command = own.session.setting("archive_command")?;
        let instance = instance.clone();
        self.stage = Stage::Offering(thread::spawn(move || archive::offer(&instance, &command, unarchived)));
        Ok(())
    }

    fn wait_for_archive(
        &mut self,
        instance: &Instance,
        now: &Situation<'_>,
        fails_on_inherited: bool,
    ) -> io::Result<()> {
        if fails_on_inherited && now.has_mark {
            archive::withdraw_histories(instance, now.timeline)?;
        } else if self.has_failed && now.has_mark && matches!(self.stage, Stage::Untried) {
            archive::hold(instance, &archive::unarchived(instance, now.timeline)?)?;
            self.stage = Stage::Held;
        }
        Ok(())
    }

    fn end(&mut self, own: &mut Server) -> io::Result<()> {
        *self = Backlog::default();
        own.drop_marks(&[Mark::Backlog])
    }
}
