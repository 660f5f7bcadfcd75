//! A test as the commands that an administrator types on several hosts:
//!
//! ```text
//! ## What this section shows [not 2.1.5]      with the brackets, it is left out for that peer
//! node1 node2$ COMMAND                        must succeed on each host; the functions of hosts.sh are there
//! node1? COMMAND                              repeated until it succeeds, or prints the lines below
//! > TEXT                                      must be in the output; the exit code does not count then
//! node1= COMMAND                              must succeed, and its output is shown
//! ! boot 4 | off HOST | on HOST | cut HOST | heal HOST
//! ```

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use crate::live::fence_agent;
use crate::live::hosts::{Hosts, make_executable};

/// Everything is awaited for at most this long; no step is judged by its speed.
const PATIENCE: Duration = Duration::from_secs(150);

const SWITCH: &str = r#"  monitor|status|on) ;;
  off|reboot) . "$TESTS/hosts.sh" && switch_off "$node" ;;
"#;

pub struct Section<'t> {
    pub title: &'t str,
    /// Each line with the texts that its output must have.
    steps: Vec<(&'t str, Vec<&'t str>)>,
}

/// The sections that apply to this peer.
pub fn sections<'t>(text: &'t str, peer: &str) -> io::Result<Vec<Section<'t>>> {
    let mut all: Vec<Section<'t>> = Vec::new();
    for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with("# ")) {
        let misplaced = || io::Error::other(format!("this line belongs to nothing: {line}"));
        if let Some(title) = line.strip_prefix("## ") {
            all.push(Section { title, steps: Vec::new() });
            continue;
        }
        let steps = &mut all.last_mut().ok_or_else(misplaced)?.steps;
        match line.strip_prefix("> ") {
            Some(wanted) => steps.last_mut().ok_or_else(misplaced)?.1.push(wanted),
            None => steps.push((line, Vec::new())),
        }
    }
    all.retain(|section| !section.title.contains(&format!("[not {peer}]")));
    Ok(all)
}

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

    pub fn play(&mut self, section: &Section<'_>) -> io::Result<()> {
        section.steps.iter().try_for_each(|(line, wanted)| {
            self.step(line, wanted).map_err(|error| io::Error::other(format!("{line}\n{error}")))
        })
    }

    fn step(&mut self, line: &str, wanted: &[&str]) -> io::Result<()> {
        match line.split(' ').collect::<Vec<_>>()[..] {
            ["!", "boot", count] => {
                (0..count.parse::<u8>().map_err(io::Error::other)?).try_for_each(|_| self.hosts.add())
            }
            ["!", "off", host] => self.hosts.power_off(host),
            // a fence agent has only ended its processes
            ["!", "on", host] => self.hosts.power_off(host).and_then(|()| self.hosts.power_on(host)),
            ["!", "cut", host] => self.hosts.cut(host),
            ["!", "heal", host] => self.hosts.heal(host),
            _ => {
                let at = line.find(['$', '?', '=']).ok_or_else(|| io::Error::other("this is not a step"))?;
                let (sign, command) = line[at..].split_at(1);
                line[..at].split(' ').try_for_each(|host| self.expect(host, sign, command, wanted))
            }
        }
    }

    fn expect(&self, host: &str, sign: &str, command: &str, wanted: &[&str]) -> io::Result<()> {
        let begun = Instant::now();
        loop {
            let (succeeded, said) = self.shell(host, command)?;
            if (succeeded || !wanted.is_empty()) && wanted.iter().all(|text| said.contains(text)) {
                if sign == "=" {
                    print!("{said}");
                }
                return Ok(());
            }
            if sign != "?" || begun.elapsed() > PATIENCE {
                return Err(io::Error::other(format!("expected {wanted:?} on {host}, got:\n{said}")));
            }
            std::thread::sleep(
                (begun.elapsed() / 4).clamp(Duration::from_millis(100), Duration::from_secs(3)),
            );
        }
    }

    fn shell(&self, host: &str, command: &str) -> io::Result<(bool, String)> {
        let output = (self.hosts.command(host, "timeout")?)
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
            .output()?;
        Ok((
            output.status.success(),
            String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned(),
        ))
    }

    pub fn show_state(&self) {
        for host in self.hosts.names() {
            if let Ok((_, said)) = self.shell(&host, "show_state") {
                println!("--- {host}\n{said}");
            }
        }
    }
}
