//! The hosts on which a script is typed, with the functions of `hosts.sh`.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Output;

use test_support::fence_agent;
use test_support::hosts::{Hosts, make_executable};

use crate::live::script::{Line, unknown};

const SWITCH: &str = r#"  monitor|status|on) ;;
  off|reboot) . "$TESTS/hosts.sh" && record switch asked && switch_off "$node" ;;
"#;

pub struct Lab {
    hosts: Hosts,
    binary: PathBuf,
    peer: String,
    /// A folder that all hosts see.
    room: PathBuf,
}

impl Lab {
    pub fn new(binary: &Path, peer: &str) -> io::Result<Lab> {
        let hosts = Hosts::boot(0)?;
        let room = hosts.folder().join("room");
        fs::create_dir_all(&room)?;
        fs::write(room.join("fence_lab"), fence_agent::script("fence_lab", SWITCH))?;
        make_executable(&room.join("fence_lab"))?;
        Ok(Lab { hosts, binary: binary.canonicalize()?, peer: peer.to_owned(), room })
    }

    pub fn obey(&mut self, line: &Line<'_>) -> io::Result<()> {
        match line {
            Line::Typed(typed) => {
                typed.hosts.iter().try_for_each(|host| typed.check(host, || self.shell(host, &typed.command)))
            }
            Line::Directive(words) => match words[..] {
                ["boot", count] => {
                    (0..count.parse::<u8>().map_err(io::Error::other)?).try_for_each(|_| self.hosts.add())
                }
                ["off", host] => self.hosts.power_off(host),
                // a fence agent has only ended its processes
                ["on", host] => self.hosts.power_off(host).and_then(|()| self.hosts.power_on(host)),
                ["cut", host] => self.hosts.cut(host),
                ["heal", host] => self.hosts.heal(host),
                _ => Err(unknown(words)),
            },
        }
    }

    fn shell(&self, host: &str, command: &str) -> io::Result<Output> {
        (self.hosts.command(host, "timeout")?)
            .args([
                "--kill-after=1",
                "900",
                "sh",
                "-ec",
                &format!("exec 2>&1; . \"$TESTS/hosts.sh\"; {command}"),
            ])
            .env("PATH", "/usr/sbin:/usr/bin:/sbin:/bin")
            .env("LC_ALL", "C.UTF-8")
            .env("TESTS", super::folder())
            .env("ROOM", &self.room)
            .env("SYSTOLE", &self.binary)
            .env("PEER", &self.peer)
            .env("CGROUPS", self.hosts.cgroup_prefix())
            .output()
    }

    pub fn show_state(&self) {
        for host in self.hosts.names() {
            if let Ok(output) = self.shell(&host, "show_state") {
                println!("--- {host}\n{}", String::from_utf8_lossy(&output.stdout));
            }
        }
    }
}
