//! Three daemons on the embedded bus, with their state in one directory.

use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use client::Client;
use test_support::daemons;

pub const PROGRAM: &str = env!("CARGO_BIN_EXE_systole");

pub struct Cluster {
    directory: PathBuf,
    /// The names of the nodes, without their numbers.
    prefix: &'static str,
    daemons: Vec<Option<Child>>,
}

impl Cluster {
    /// Starts node1 to node3 on the bus in `directory`, and waits until they have joined.
    pub fn start(directory: &Path) -> Cluster {
        Cluster::start_nodes(directory, "node", 3)
    }

    /// The same for another set of nodes, such as n1 and n2.
    pub fn start_nodes(directory: &Path, prefix: &'static str, count: usize) -> Cluster {
        let daemons = (0..count).map(|_| None).collect();
        let mut cluster = Cluster { directory: directory.to_owned(), prefix, daemons };
        (1..=count).for_each(|number| cluster.start_node(number));
        (1..=count).for_each(|number| cluster.wait_for_members(number, count));
        cluster
    }

    pub fn start_node(&mut self, number: usize) {
        let node = format!("{}{number}", self.prefix);
        let mut command = daemons::command(PROGRAM, &self.directory, &node, &node, &format!("{node}.log"));
        self.daemons[number - 1] = Some(command.spawn().unwrap());
    }

    pub fn kill_node(&mut self, number: usize) {
        if let Some(mut daemon) = self.daemons[number - 1].take() {
            daemons::kill(&mut daemon);
        }
    }

    /// Cleanly.
    #[allow(dead_code, reason = "each test program has its own copy of this module")]
    pub fn stop_node(&mut self, number: usize) {
        let mut daemon = self.daemons[number - 1].take().unwrap();
        rustix::process::kill_process(
            rustix::process::Pid::from_child(&daemon),
            rustix::process::Signal::TERM,
        )
        .unwrap();
        daemon.wait().unwrap();
    }

    /// Waits until this node counts so many joined members.
    pub fn wait_for_members(&self, number: usize, count: usize) {
        wait("the members", || {
            let status = Client::connect(self.socket(number)).and_then(|mut client| client.status());
            status.is_ok_and(|status| status.members.iter().filter(|one| one.joined).count() == count)
        });
    }

    pub fn socket(&self, number: usize) -> PathBuf {
        self.directory.join(format!("{}{number}/api.sock", self.prefix))
    }

    /// `systole` with these arguments, on node1.
    pub fn command(&self, arguments: &str) -> Command {
        let mut command = Command::new(PROGRAM);
        command.args(arguments.split(' ')).current_dir(&self.directory).stdin(Stdio::null());
        command
            .env("SYSTOLE_SOCKET", self.socket(1))
            .env("SYSTOLE_AGENTS", self.directory.join("agents"))
            .env("TZ", "UTC");
        command
    }

    /// Its output, after it has succeeded.
    #[track_caller]
    pub fn run(&self, arguments: &str) -> String {
        let output = self.command(arguments).output().unwrap();
        assert!(output.status.success(), "{arguments}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        (1..=self.daemons.len()).for_each(|number| self.kill_node(number));
    }
}

pub fn wait(what: &str, is_done: impl Fn() -> bool) {
    let deadline = Instant::now() + Duration::from_secs(120);
    while !is_done() {
        assert!(Instant::now() < deadline, "timed out waiting for {what}");
        std::thread::sleep(Duration::from_millis(20));
    }
}
