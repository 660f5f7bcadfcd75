//! Finds out whether hosts share a disk. Names and serials can mislead, so each host writes a block, and the others look for it.

use std::collections::BTreeMap;

use commands::Problem;
use commands::watch::Watch;
use host::disk::{Answer, Task, new_id};

use crate::disk::{hosts, local, refusal};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Shared,
    Replicated,
}

/// `devices`, by node, have been proved blank. Their bytes are the same afterwards.
pub fn kind(
    watch: &mut Watch<'_>,
    service: &str,
    devices: &BTreeMap<String, String>,
    overwrite: &[String],
) -> Result<Kind, Problem> {
    let run = new_id().map_err(local)?;
    let seen = exchange(watch, service, devices, overwrite, &run);
    let erase = |(slot, (node, device)): (usize, (&String, &String))| {
        hosts::one(watch, node, service, Task::EraseProbe { device: device.clone(), slot }).err()
    };
    let errors = Vec::from_iter(devices.iter().enumerate().filter_map(erase));
    let seen = seen?;
    errors.into_iter().next().map_or(Ok(()), Err)?;
    classify(&Vec::from_iter(devices.keys().cloned()), &seen).map_err(refusal)
}

/// For each host, and each host again: whether the first has read the block of the second.
fn exchange(
    watch: &mut Watch<'_>,
    service: &str,
    devices: &BTreeMap<String, String>,
    overwrite: &[String],
    run: &str,
) -> Result<Vec<Vec<bool>>, Problem> {
    let token = |slot: usize| format!("{run} {slot}");
    for (slot, (node, device)) in devices.iter().enumerate() {
        let task = Task::WriteProbe {
            device: device.clone(),
            slot,
            token: token(slot),
            overwrite: overwrite.to_vec(),
        };
        hosts::one(watch, node, service, task)?;
    }
    let read = |(node, device): (&String, &String)| {
        let answer = hosts::one(
            watch,
            node,
            service,
            Task::ReadProbes { device: device.clone(), slots: devices.len() },
        )?;
        let tokens = if let Answer::Tokens(tokens) = answer { tokens } else { Vec::new() };
        Ok((0..devices.len()).map(|slot| tokens.get(slot) == Some(&Some(token(slot)))).collect())
    };
    devices.iter().map(read).collect()
}

fn classify(nodes: &[String], seen: &[Vec<bool>]) -> Result<Kind, String> {
    if let Some(index) = (0..nodes.len()).find(|index| !seen[*index][*index]) {
        return Err(format!("the disk on {} does not keep what is written to it", nodes[index]));
    }
    let counts = Vec::from_iter(seen.iter().map(|row| row.iter().filter(|it| **it).count()));
    if counts.iter().all(|it| *it == nodes.len()) {
        return Ok(Kind::Shared);
    }
    match counts.iter().all(|it| *it == 1) {
        true if nodes.len() == 2 => Ok(Kind::Replicated),
        true => {
            Err("these are local disks, and those are replicated between two nodes: choose them with --nodes"
                .to_owned())
        }
        false => {
            let line = |(node, row): (&String, &Vec<bool>)| {
                let writers =
                    nodes.iter().zip(row).filter(|(_, is_seen)| **is_seen).map(|(name, _)| name.as_str());
                format!("\n  {node} sees the writes of {}", Vec::from_iter(writers).join(", "))
            };
            let lines = String::from_iter(nodes.iter().zip(seen).map(line));
            Err(format!(
                "only some hosts share the disk. Correct --device, or choose the hosts with --nodes:{lines}"
            ))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_all_or_nothing_is_a_kind() {
        let kind = |rows: &[&str]| {
            let nodes = Vec::from_iter((0..rows.len()).map(|it| format!("node{it}")));
            classify(
                &nodes,
                &Vec::from_iter(rows.iter().map(|row| row.chars().map(|it| it == 'x').collect())),
            )
            .ok()
        };
        assert_eq!(kind(&["xx", "xx"]), Some(Kind::Shared));
        assert_eq!(kind(&["xxx", "xxx", "xxx"]), Some(Kind::Shared));
        assert_eq!(kind(&["x-", "-x"]), Some(Kind::Replicated));
        for unclear in
            [&["xx", "-x"][..], &["-x", "x-"], &["--", "--"], &["x--", "-x-", "--x"], &["xx-", "xx-", "--x"]]
        {
            assert_eq!(kind(unclear), None, "{unclear:?}");
        }
    }
}
