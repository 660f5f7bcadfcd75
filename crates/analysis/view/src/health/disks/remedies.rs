//! What to do about each trouble of a disk. All advice about disks is here, with the commands of DRBD and LVM.

use api::{Visibility, shell_word};

use crate::why::CopyTrouble;

const GUIDE: &str = "docs/operate/disks.md";

/// One copy of a DRBD resource.
pub struct Replica<'a> {
    /// DRBD's name for the resource.
    pub name: &'a str,
    pub node: &'a str,
    /// The nodes with the other copies, as text.
    pub peer: &'a str,
    /// The service for which `systole disk add` has made it.
    pub service: Option<&'a str>,
}

/// For a disk of `systole disk add`, whose commands do the repairs.
fn by_command(trouble: CopyTrouble, replica: &Replica<'_>) -> Option<String> {
    let (service, node, peer) = (replica.service?, replica.node, replica.peer);
    let rebuild = format!("systole disk rebuild {service} {}", shell_word(node));
    Some(match trouble {
        CopyTrouble::StandAlone => format!("run '{rebuild}'"),
        CopyTrouble::SplitBrain => {
            format!("'{rebuild}' shows how to look at the copy on {node}, and how to give up its changes")
        }
        CopyTrouble::NoDisk => format!(
            "look for disk errors in 'dmesg' on {node}. Repair the disk and run '{rebuild}', or add --device for a new one"
        ),
        CopyTrouble::Waiting | CopyTrouble::Outdated => format!(
            "bring back {peer} and the replication link. If {peer} is lost for good, 'systole disk promote {service}' uses the copy \
             on {node}, and loses the writes that only {peer} has"
        ),
        CopyTrouble::NotCurrent | CopyTrouble::Resyncing | CopyTrouble::Disconnected => return None,
    })
}

pub fn of_copy(trouble: CopyTrouble, replica: &Replica<'_>) -> String {
    if let Some(advice) = by_command(trouble, replica) {
        return advice;
    }
    let (name, node, peer) = (shell_word(replica.name), replica.node, replica.peer);
    match trouble {
        CopyTrouble::NotCurrent => {
            format!("check the disk and the resync with 'drbdadm status' on {node} ({GUIDE})")
        }
        CopyTrouble::Resyncing => {
            format!("wait, and keep {peer} running until the resynchronisation has finished")
        }
        CopyTrouble::Disconnected => {
            format!(
                "check the replication link and the firewall between {peer} and {node}; DRBD then reconnects by itself"
            )
        }
        CopyTrouble::StandAlone => format!(
            "run 'drbdadm connect {name}' on each host where 'drbdadm cstate {name}' says StandAlone. If that state returns, \
             'dmesg' shows why"
        ),
        CopyTrouble::SplitBrain => format!(
            "choose the copy whose changes you give up, and save what you need from it ({GUIDE}). To give up those on {node}, \
             run 'drbdadm disconnect {name}; drbdadm connect --discard-my-data {name}' there, and 'drbdadm connect {name}' on {peer}"
        ),
        CopyTrouble::NoDisk => format!(
            "look for disk errors in 'dmesg' on {node}. Repair or replace the disk ({GUIDE}), and run 'drbdadm attach {name}' there"
        ),
        CopyTrouble::Waiting | CopyTrouble::Outdated => format!(
            "bring back {peer} and the replication link. Forcing the promotion on {node} loses the writes that only {peer} has"
        ),
    }
}

/// `reason` is DRBD's word, and `primary` the copy whose writes wait.
pub fn of_frozen_writes(reason: &str, primary: &Replica<'_>) -> String {
    let (name, node, peer) = (shell_word(primary.name), primary.node, primary.peer);
    match reason {
        "user" => {
            format!("find out who has suspended them, and then run 'drbdadm resume-io {name}' on {node}")
        }
        _ if reason.contains("fencing") => format!(
            "repair the network to {peer}, or its fence device; writes then resume by themselves. Run 'drbdadm resume-io \
             {name}' on {node} only if they stay frozen after {peer} was fenced: until then, it could take over without them"
        ),
        _ => {
            format!("bring back {peer} and the replication link, and check 'drbdadm status {name}' on {node}")
        }
    }
}

/// For a host that lacks the disks of a volume group.
pub fn of_volume_group(visibility: Visibility) -> &'static str {
    match visibility {
        Visibility::TooSmall => "rescan the disk and its multipath device, until 'lsblk' shows the new size",
        _ => {
            "check the host's paths to the storage, and LVM's filter and devices file, until 'pvs --foreign' lists all disks"
        }
    }
}

/// For a file system that is nearly full.
pub fn of_space() -> String {
    format!("delete what is not needed, or grow the disk ({GUIDE})")
}
