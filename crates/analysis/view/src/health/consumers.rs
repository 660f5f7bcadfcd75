//! What the members of a replicated database report about slots, outside standbys and the archive.

use postgresql_types::Notice;

use super::database::{Database, Member};
use crate::why::{Cause, DatabaseTrouble};

fn notices(member: &Member) -> &[Notice] {
    member.report.as_ref().filter(|_| member.role.is_some()).map_or(&[], |it| &it.consumers.0)
}

impl Database {
    /// The site's replication slots on the primary. A switchover leaves them behind.
    pub fn primary_slots(&self) -> Vec<&str> {
        let all = self.primary().map(notices).unwrap_or_default();
        all.iter().filter_map(|it| if let Notice::Slot(name) = it { Some(&**name) } else { None }).collect()
    }

    pub(super) fn consumer_risks(&self) -> Vec<Cause> {
        self.members
            .iter()
            .flat_map(|member| notices(member).iter().filter_map(|it| self.consumer_risk(member, it)))
            .collect()
    }

    fn consumer_risk(&self, member: &Member, notice: &Notice) -> Option<Cause> {
        let (id, node) = (&self.id, &member.node);
        let (trouble, text, fix) = match notice {
            Notice::Slot(_) if member.is_primary() => return None,
            Notice::Slot(name) => (
                DatabaseTrouble::Consumer,
                format!("the unused replication slot {name} keeps WAL on {node}, a standby of {id}"),
                format!(
                    "give its consumer a slot on the primary, and run on {node}: SELECT pg_drop_replication_slot('{name}')"
                ),
            ),
            Notice::Stuck(name) => (
                DatabaseTrouble::Consumer,
                format!("the outside standby {name} is connected to {id} on {node}, and does not stream"),
                "see its log. If it has WAL that the primary lacks, rewind it or copy it again".to_owned(),
            ),
            Notice::Absent(name) => (
                DatabaseTrouble::Consumer,
                format!(
                    "the replication client {name} has not returned to {id} since the promotion on {node}"
                ),
                format!(
                    "point it to the floating address, and create its slot on {node} if it uses one. This warning ends after an hour"
                ),
            ),
            Notice::Unarchived(path) => (
                DatabaseTrouble::Archiver,
                format!(
                    "{id} on {node} cannot archive the WAL that it has kept from its time as the primary"
                ),
                format!(
                    "repair the archive or archive_command on {node}. If the archive has a file of {path} already, compare the two, and delete the kept one if they are equal, or else the archive's"
                ),
            ),
            Notice::Timeline(number) => (
                DatabaseTrouble::Timeline,
                format!(
                    "a restore of {id} may follow the timeline {number}, which was begun outside the cluster"
                ),
                format!("run 'systole service move {id}', which begins a higher timeline"),
            ),
        };
        Some(Cause::Database { resource: id.clone(), node: node.clone(), trouble, text, fix })
    }
}
