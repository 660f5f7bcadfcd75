//! The command line of `systole disk add`.

use std::collections::BTreeMap;
use std::path::PathBuf;

use commands::{Problem, exit, plain};

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole disk add mariadb --device /dev/sdb --dry-run\n  systole disk add mariadb --device /dev/sdb\n  systole disk add shop --device /dev/sdb --device node2=/dev/sdc --data /srv/shop --replicated -y\n  systole disk add mariadb       finish after an interruption\n\nRun it on the host that has the data. The service is down while its data is copied.\nExits with 0 when the service runs on the disk, 1 if it was refused or a step has failed, and 124 after a timeout."
)]
pub struct Add {
    /// The service, as 'systole service list' names it
    pub(super) service: String,
    /// A blank disk. The other hosts find it by its WWID, or else by this name. Can be repeated with NODE=
    #[arg(long, value_name = "[NODE=]PATH")]
    pub(super) device: Vec<String>,
    /// The directory with the data. Default: the one that the service's unit uses
    #[arg(long, value_name = "DIRECTORY")]
    pub(super) data: Option<PathBuf>,
    /// The nodes that get the disk, with this one; two for local disks. Default: all
    #[arg(long, value_name = "NODE,...", value_delimiter = ',')]
    pub(super) nodes: Vec<String>,
    /// Expect one disk that all hosts see
    #[arg(long, conflicts_with_all = ["replicated", "link"])]
    pub(super) shared: bool,
    /// Expect a local disk in each of two hosts
    #[arg(long)]
    pub(super) replicated: bool,
    /// A node's address for the replication. Default: its address on Corosync's first link
    #[arg(long, value_name = "NODE=ADDRESS")]
    pub(super) link: Vec<String>,
    /// Use the disk with this serial although it has unknown bytes. A disk with a signature is never used
    #[arg(long, value_name = "SERIAL")]
    pub(super) overwrite: Vec<String>,
    /// How long to wait for each start and stop; the copy has no limit
    #[arg(long, value_name = "SECONDS", default_value_t = 900)]
    pub timeout: u32,
    /// Check the hosts and show the plan, without writing anything
    #[arg(long)]
    pub(super) dry_run: bool,
    /// Do not ask before the disk is formatted; needs --shared or --replicated
    #[arg(short, long)]
    pub(super) yes: bool,
}

/// The values of an option that can be given for each node.
pub struct PerNode {
    /// The one without a node.
    pub general: Option<String>,
    pub by_node: BTreeMap<String, String>,
}

impl PerNode {
    pub fn parse(option: &str, values: &[String], nodes: &[String]) -> Result<PerNode, Problem> {
        let mut parsed = PerNode { general: None, by_node: BTreeMap::new() };
        let usage = |text: String| Err(Problem::new(exit::USAGE, format!("--{option}: {}", plain(&text))));
        for value in values {
            let earlier = match value.split_once('=').filter(|_| !value.starts_with('/')) {
                Some((node, _)) if nodes.iter().all(|it| it != node) => {
                    return usage(format!("'{node}' is not one of the nodes {}", nodes.join(", ")));
                }
                Some((node, own)) => parsed.by_node.insert(node.to_owned(), own.to_owned()),
                None => parsed.general.replace(value.clone()),
            };
            if earlier.is_some() {
                return usage(format!(
                    "'{value}' is a second value for the same node; write NODE= before each"
                ));
            }
        }
        Ok(parsed)
    }

    pub fn of(&self, node: &str) -> Option<&String> {
        self.by_node.get(node).or(self.general.as_ref())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_for_one_node_or_for_the_rest() {
        let nodes = ["a", "b"].map(str::to_owned);
        let parse = |values: &[&str]| {
            PerNode::parse("device", &Vec::from_iter(values.iter().map(|it| (*it).to_owned())), &nodes)
        };
        let parsed = parse(&["/dev/disk/by-path/x=1", "b=/dev/sdc"]).unwrap();
        assert_eq!([parsed.of("a").unwrap(), parsed.of("b").unwrap()], ["/dev/disk/by-path/x=1", "/dev/sdc"]);
        for bad in [&["c=/dev/sdb"][..], &["/dev/sdb", "/dev/sdc"], &["a=/dev/sdb", "a=/dev/sdc"]] {
            assert!(parse(bad).is_err(), "{bad:?}");
        }
    }
}
