//! The ways in which this machine could be fenced, each tested as far as that does no harm.

use std::fs;
use std::io::Read;
use std::path::Path;

use crate::program::{is_installed, output};

/// Makers of virtual machines, their fence agents, and the parameters that these need.
const MAKERS: [(&str, &str, &str); 5] = [
    ("QEMU", "fence_virsh", "ip=HYPERVISOR username=root identity_file=KEY plug=VM"),
    ("VMware", "fence_vmware_rest", "ip=VCENTER ssl=1 username=USER password=PASSWORD plug=VM"),
    ("Amazon EC2", "fence_aws", "region=REGION plug=INSTANCE"),
    ("Google", "fence_gce", "project=PROJECT zone=ZONE plug=INSTANCE"),
    ("Microsoft Corporation", "fence_azure_arm", "msi=true subscriptionId=ID resourceGroup=GROUP plug=VM"),
];

/// Something that this machine has.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Offer {
    pub what: String,
    /// The arguments of `systole fence setup` that make use of it.
    pub setup: String,
    /// What keeps it from working.
    pub missing: Option<String>,
}

/// What this machine has, the best first. `has_majority`: one side of every split loses quorum.
pub fn offers(has_majority: bool) -> Vec<Offer> {
    // a disk or a board that hangs must not hold the command up
    let ask = |words: &[&str]| output(&[&["timeout", "10"], words].concat()).ok();
    Machine { root: Path::new("/"), is_installed: &is_installed, ask: &ask }.offers(has_majority)
}

struct Machine<'m> {
    root: &'m Path,
    is_installed: &'m dyn Fn(&str) -> bool,
    /// The output of a command that succeeds.
    ask: &'m dyn Fn(&[&str]) -> Option<String>,
}

impl Machine<'_> {
    fn offers(&self, has_majority: bool) -> Vec<Offer> {
        let devices = self.board().into_iter().chain(self.hypervisor());
        devices.chain(self.disks()).chain(self.watchdog(has_majority)).collect()
    }

    fn read(&self, path: &str) -> String {
        fs::read_to_string(self.root.join(path)).unwrap_or_default().trim().to_owned()
    }

    fn needs(&self, program: &str, package: &str) -> Option<String> {
        (!(self.is_installed)(program)).then(|| format!("the package {package} is not installed"))
    }

    fn board(&self) -> Option<Offer> {
        self.root.join("dev/ipmi0").exists().then_some(())?;
        let settings = (self.ask)(&["ipmitool", "lan", "print"]).unwrap_or_default();
        let found = settings
            .lines()
            .filter_map(|line| line.split_once(':'))
            .find(|(name, _)| name.trim() == "IP Address");
        let address = found.map(|(_, address)| address.trim()).filter(|address| *address != "0.0.0.0");
        let package =
            self.needs("fence_ipmilan", "fence-agents").or_else(|| self.needs("ipmitool", "ipmitool"));
        Some(Offer {
            what: "a BMC (IPMI)".to_owned(),
            setup: format!(
                "fence_ipmilan ip={} lanplus=1 username=USER password=PASSWORD",
                address.unwrap_or("ADDRESS")
            ),
            missing: package.or_else(|| address.is_none().then(|| "it has no network address".to_owned())),
        })
    }

    fn hypervisor(&self) -> Option<Offer> {
        let vendor = self.read("sys/class/dmi/id/sys_vendor");
        let (maker, agent, parameters) = MAKERS.into_iter().find(|(maker, ..)| vendor.starts_with(maker))?;
        let broken = || {
            (self.ask)(&[agent, "-o", "metadata"]).is_none().then(|| format!("'{agent} -o metadata' fails"))
        };
        let missing = self.needs(agent, "fence-agents").or_else(broken);
        Some(Offer {
            what: format!("a hypervisor ({maker})"),
            setup: format!("{agent} {parameters}"),
            missing,
        })
    }

    /// Disks with the header of sbd, each under one of its names.
    fn disks(&self) -> Vec<Offer> {
        let is_prepared = |path: &Path| {
            let mut begin = [0; 8];
            fs::File::open(path).and_then(|mut disk| disk.read_exact(&mut begin)).is_ok()
                && begin == *b"SBD_SBD_"
        };
        let entries = fs::read_dir(self.root.join("dev/disk/by-id")).into_iter().flatten().flatten();
        let mut disks: Vec<_> = entries.map(|entry| entry.path()).filter(|path| is_prepared(path)).collect();
        disks.sort_by_key(|path| (fs::canonicalize(path).ok(), path.clone()));
        disks.dedup_by_key(|path| fs::canonicalize(path).ok());
        disks.iter().map(|disk| self.disk(&disk.to_string_lossy())).collect()
    }

    fn disk(&self, disk: &str) -> Offer {
        let package = self.needs("sbd", "sbd").or_else(|| self.needs("fence_sbd", "fence-agents"));
        let unreadable =
            || (self.ask)(&["sbd", "-d", disk, "dump"]).is_none().then(|| "sbd cannot read it".to_owned());
        let missing = package.or_else(unreadable).or_else(|| self.watchdog_problem());
        Offer {
            what: "a shared disk for sbd".to_owned(),
            setup: format!("sbd device={}", api::shell_word(disk)),
            missing,
        }
    }

    fn watchdog(&self, has_majority: bool) -> Option<Offer> {
        self.root.join("dev/watchdog").exists().then_some(())?;
        let small = || (!has_majority).then(|| "it needs three nodes, or two and a quorum device".to_owned());
        Some(Offer {
            what: "a watchdog".to_owned(),
            setup: "watchdog".to_owned(),
            missing: self.watchdog_problem().or_else(small),
        })
    }

    /// From sysfs: opening the device would arm it.
    fn watchdog_problem(&self) -> Option<String> {
        let state = |name: &str| self.read(&format!("sys/class/watchdog/watchdog0/{name}"));
        let problems = [
            (!self.root.join("dev/watchdog").exists(), "there is no /dev/watchdog"),
            (state("nowayout") == "1", "the watchdog cannot be disarmed (load its driver with nowayout=0)"),
            (state("state") == "active", "the watchdog is in use ('fuser -v /dev/watchdog*' shows by what)"),
        ];
        problems.into_iter().find(|(holds, _)| *holds).map(|(_, text)| text.to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_offer_has_its_command_and_says_what_is_missing() {
        let root = tempfile::tempdir().unwrap();
        let write = |path: &str, text: &str| {
            crate::files::replace(&root.path().join(path), text.as_bytes(), 0o644, None).unwrap()
        };
        let ask = |_: &[&str]| Some("IP Address Source : Static\nIP Address  : 10.0.0.9\n".to_owned());
        let machine = Machine { root: root.path(), is_installed: &|name| name != "fence_virsh", ask: &ask };
        assert_eq!(machine.offers(true), []);
        write("dev/ipmi0", "");
        write("dev/watchdog", "");
        write("sys/class/dmi/id/sys_vendor", "QEMU\n");
        write("dev/disk/by-id/shared", "SBD_SBD_and more");
        write("dev/disk/by-id/other", "anything else");
        let [board, hypervisor, disk, watchdog] = machine.offers(false).try_into().unwrap();
        assert!(board.setup.contains("ip=10.0.0.9 ") && board.missing.is_none());
        assert!(hypervisor.missing.unwrap().contains("fence-agents"));
        assert!(disk.setup.ends_with("/shared") && disk.missing.is_none());
        assert!(watchdog.missing.unwrap().contains("three nodes"));
        assert_eq!(machine.offers(true)[3].missing, None);
        write("sys/class/watchdog/watchdog0/nowayout", "1\n");
        assert!(machine.offers(true)[2..].iter().all(|offer| offer.missing.is_some()));
    }
}
