//! `corosync.conf` copied between nodes, and compared (rule 6.11.3).

use commands::options::{NO_SHORT, Table, flag};
use host::plan::Plan;
use host::wire::{File, Request};
use host::{Secret, cluster};

use super::scratch;
use crate::hosts::{Call, DRY_RUN, call, fleet};
use crate::shell::{Done, Given, Shell, Trouble};

pub const OPTIONS: Table = Table {
    tool: "crm corosync",
    effect: commands::Effect::ChangesHostByPlan,
    about: "corosync.conf on all nodes",
    options: &[DRY_RUN],
    examples: &[],
};
const DIFF: Table =
    Table { options: &[flag(NO_SHORT, "checksum", "Compare only SHA-256 checksums")], ..OPTIONS };

pub fn push(shell: &mut Shell, given: &Given<'_>) -> Done {
    call(shell, given, &OPTIONS, |call| write(call, &call.nodes()?, &super::text()?))
}

pub fn pull(shell: &mut Shell, given: &Given<'_>) -> Done {
    call(shell, given, &OPTIONS, |call| {
        let [node] = &call.given.words[..] else { return Err(Trouble::new("one node is expected")) };
        write(call, std::slice::from_ref(&fleet()?.identity().name), &read(node)?)
    })
}

pub fn diff(shell: &mut Shell, given: &Given<'_>) -> Done {
    call(shell, given, &DIFF, |call| {
        let mut nodes = call.nodes()?;
        if nodes.len() == 1 {
            nodes.insert(0, fleet()?.identity().name.clone());
        }
        let texts = nodes.iter().map(|node| read(node)).collect::<Result<Vec<_>, _>>()?;
        compare(&nodes, &texts, call.given.has("checksum"))
    })
}

/// Prints how the others' files differ from the first node's, or the checksums of all.
pub fn compare(nodes: &[String], contents: &[impl AsRef<[u8]>], by_checksum: bool) -> Done {
    let Some(first) = contents.first().map(AsRef::as_ref) else { return Ok(()) };
    for (node, content) in nodes.iter().zip(contents.iter().map(AsRef::as_ref)) {
        if by_checksum {
            println!("{node:<16} {}", Secret::from(content).digest());
        } else if content != first {
            let (one, other) = (scratch(first)?, scratch(content)?);
            let mut diff = std::process::Command::new("diff");
            diff.args(["-u", "--label", &nodes[0], "--label", node]).args([one.path(), other.path()]);
            diff.status().map_err(|error| Trouble::new(format!("diff: {error}")))?;
        }
    }
    Ok(())
}

fn read(node: &str) -> Result<String, Trouble> {
    let text = cluster::text(&cluster::fetch(&fleet()?, node)?);
    if text.is_empty() { Err(Trouble::new(format!("{node} has no corosync.conf"))) } else { Ok(text) }
}

fn write(call: &Call, nodes: &[String], text: &str) -> Done {
    change::corosync::parse(text).map_err(Trouble::new)?;
    call.with(|command| command.look(&fleet()?, nodes, Vec::new(), false))?;
    let mut plan = Plan::default();
    plan.then(nodes, Request::Put { file: File::CorosyncConf, content: text.into(), replaces: None });
    call.run(plan)
}
