//! Everything that README and docs tell to type, typed on machines that start from the built packages. What
//! cannot be typed does not belong there.

mod manners;
mod page;

use std::fs;
use std::io::{self, Read, Write};
use std::path::Path;
use std::process::{Child, Stdio};
use std::thread;

use test_support::hosts::{Containers, run};
use test_support::workspace_root;

use crate::cluster::Cluster;
use crate::script::{self, Line};

use manners::{Manner, manner};
use page::{Block, blocks, is_shown};

/// Seconds that a block may take.
const PATIENCE: &str = "300";

/// Commands for the checkout. They are what runs this test: its packages, its step `demo`, and the test itself.
const HERE: &str = "here";

/// Somebody who types what the pages say.
pub struct Reader<'a> {
    cluster: &'a Cluster,
    machines: &'a Containers,
    /// The line that the last host has printed for the next one.
    invitation: String,
    /// What runs until it is ended, and where.
    staying: Option<(String, Child)>,
}

/// Pages and folders that `other pages` skips: other tests run their examples, or they are for developers.
const SKIPPED: [&str; 6] = [
    super::adopt::UPGRADE_PAGE,
    "docs/concepts.md",
    "docs/configure",
    "docs/getting-started.md",
    "docs/guides",
    "docs/internals",
];

/// The pages in `docs` and its folders, except those in [`SKIPPED`].
fn names() -> io::Result<Vec<String>> {
    let (mut names, mut folders) = (Vec::new(), vec!["docs".to_owned()]);
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(workspace_root().join(&folder))?.flatten() {
            let name = format!("{folder}/{}", entry.file_name().to_string_lossy());
            if SKIPPED.contains(&name.as_str()) {
                continue;
            }
            if entry.path().is_dir() {
                folders.push(name);
            } else if name.ends_with(".md") {
                names.push(name);
            }
        }
    }
    names.sort();
    Ok(names)
}

/// The blocks of one page.
pub fn page(name: &str) -> io::Result<Vec<Block>> {
    Ok(blocks(name, &fs::read_to_string(workspace_root().join(name))?))
}

/// Types one page from top to bottom.
pub fn read(cluster: &Cluster, name: &str) -> io::Result<()> {
    let mut reader = Reader::new(cluster)?;
    let typed = page(name)?.iter().try_for_each(|block| reader.read(block));
    reader.end();
    typed
}

/// Types the pages that no script names, so that a new one is tested without further ado.
pub fn read_others(cluster: &Cluster) -> io::Result<()> {
    let steps = script::all()?.into_iter().flat_map(|test| test.script.steps);
    let lines: Vec<Line> = steps.flat_map(|step| step.lines).collect();
    let is_named = |page: &String| lines.contains(&Line::Directive(format!("page {page}")));
    names()?.iter().filter(|page| !is_named(page)).try_for_each(|page| read(cluster, page))
}

impl<'a> Reader<'a> {
    pub fn new(cluster: &'a Cluster) -> io::Result<Reader<'a>> {
        Ok(Reader { cluster, machines: cluster.hosts_as()?, invitation: String::new(), staying: None })
    }

    /// Types one block wherever it is meant for.
    pub fn read(&mut self, block: &Block) -> io::Result<()> {
        let manner = manner(block);
        if manner.hosts == [HERE] {
            return Ok(());
        }
        if !manner.beside {
            self.end();
        }
        for (host, line) in manner.before {
            self.must(host, line)?;
        }
        match manner {
            Manner { file: Some(path), hosts, .. } => {
                let folder = Path::new(path).parent().unwrap_or(Path::new("/")).display();
                self.must(
                    hosts[0],
                    &format!("mkdir -p {folder}\ncat >{path} <<'END'\n{}\nEND", block.text()),
                )?;
            }
            Manner { says: Some(says), hosts, .. } => self.begin(hosts[0], block, says)?,
            Manner { at_once: true, hosts, .. } => thread::scope(|scope| {
                let reader = &*self;
                let typing: Vec<_> = hosts
                    .iter()
                    .map(|host| scope.spawn(|| reader.typed(host, block, manner.answers).map(drop)))
                    .collect();
                typing.into_iter().try_for_each(|one| one.join().unwrap_or_else(|_| Err(broken())))
            })?,
            Manner { hosts, answers, .. } => {
                for host in *hosts {
                    let said = self.typed(host, &block.with(&self.replaced()), answers)?;
                    if let Some(line) =
                        said.lines().find(|line| line.trim().starts_with("systole cluster join "))
                    {
                        self.invitation = line.trim().trim_start_matches("systole cluster join ").to_owned();
                    }
                }
            }
        }
        manner.after.iter().try_for_each(|(host, line)| self.must(host, line))
    }

    /// What differs from cluster to cluster.
    fn replaced(&self) -> Vec<(&str, &str)> {
        let invitation = (manners::INVITATION, self.invitation.as_str());
        let has_one = !self.invitation.is_empty();
        has_one.then_some(invitation).into_iter().collect()
    }

    fn typed(&self, host: &str, block: &Block, answers: &str) -> io::Result<String> {
        let mut command =
            self.machines.machine(host)?.command(&["timeout", PATIENCE, "bash", "-ec", &block.script()]);
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
        if let Some(mut input) = child.stdin.take() {
            // it need not ask
            let _ = input.write_all(answers.as_bytes());
        }
        let output = child.wait_with_output()?;
        judge(host, block, &output.stdout, output.status.success())
    }

    /// Begins what runs until it is ended, and waits for its first words.
    fn begin(&mut self, host: &str, block: &Block, says: &str) -> io::Result<()> {
        let script =
            format!("export TERM=linux\nstty cols 150 rows 60\necho $$ >/run/typed\n{}", block.script());
        let mut command = self.machines.machine(host)?.command(&[
            "timeout",
            PATIENCE,
            "script",
            "-qfec",
            &script,
            "/dev/null",
        ]);
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
        let mut said = String::new();
        if let Some(mut output) = child.stdout.take() {
            let mut part = [0; 4096];
            while !said.contains(says) {
                match output.read(&mut part)? {
                    0 => break,
                    length => said.push_str(&String::from_utf8_lossy(&part[..length])),
                }
            }
            // nothing may wait for a reader
            thread::spawn(move || io::copy(&mut output, &mut io::sink()));
        }
        self.staying = Some((host.to_owned(), child));
        match said.contains(says) {
            true => Ok(()),
            false => {
                Err(io::Error::other(format!("{}: on {host}: it never says {says:?}: {said}", block.place())))
            }
        }
    }

    /// Ctrl-C to what still runs.
    fn end(&mut self) {
        if let Some((host, mut child)) = self.staying.take() {
            let _ = self.cluster.output(&host, "kill -HUP -- -$(cat /run/typed)");
            drop(child.stdin.take());
            let _ = child.wait();
        }
    }

    fn must(&self, host: &str, line: &str) -> io::Result<()> {
        match host {
            "lan" => run("ip", &["netns", "exec", &self.machines.lan(), "bash", "-c", line]),
            _ => self.cluster.run(host, line).map(drop),
        }
    }
}

fn broken() -> io::Error {
    io::Error::other("typing broke off")
}

/// Every line must have succeeded, and shown what the page shows.
fn judge(host: &str, block: &Block, said: &[u8], succeeded: bool) -> io::Result<String> {
    let said = String::from_utf8_lossy(said).into_owned();
    let place = format!("{}: on {host}", block.place());
    if !succeeded {
        return Err(io::Error::other(format!("{place}: {}", block.failed(&said))));
    }
    for (step, said) in block.steps.iter().zip(said.split(page::MARK).skip(1)) {
        if let Some(line) = step.shown.iter().find(|line| !is_shown(line, said)) {
            return Err(io::Error::other(format!(
                "{place}: {}: the page shows {line:?}, and there is {said}",
                step.typed
            )));
        }
    }
    Ok(said)
}
