//! The power switch of the virtual machines, and their fence agent `fence_vms`.

use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::os::fd::AsFd;
use std::sync::PoisonError;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::Duration;

use super::Vms;
use crate::fence_agent;

/// On the network `admin`.
const ADDRESS: (&str, u16) = ("10.88.0.254", 7000);

impl Vms {
    /// Installs `fence_vms` on all machines, and answers its requests while `work` runs.
    pub fn with_switch(&self, work: impl FnOnce() -> io::Result<()>) -> io::Result<()> {
        let (address, port) = ADDRESS;
        let ask = format!(
            "exec 3<>/dev/tcp/{address}/{port}; echo \"$action $node\" >&3; read -r code <&3
    case $action$code in status0) echo Status: ON ;; status2) echo Status: OFF ;; esac; exit ${{code:-1}}"
        );
        let names: Vec<&str> = self.all().iter().map(|vm| vm.name()).collect();
        let cases = format!(
            "  monitor) ;;\n  list) printf '%s\\n' {} ;;\n  on|off|reboot|status) {ask} ;;\n",
            names.join(" ")
        );
        let agent = self.folder.join("fence_vms");
        fs::write(&agent, fence_agent::script("fence_vms", &cases).replacen("/bin/sh", "/bin/bash", 1))?;
        crate::hosts::make_executable(&agent)?;
        self.all().iter().try_for_each(|vm| vm.copy(&agent, "/usr/sbin"))?;
        std::thread::scope(|scope| {
            // dropped by a panic too
            let (working, end) = channel();
            let switch = scope.spawn(move || self.serve(&end));
            let outcome = work();
            drop(working);
            switch.join().unwrap_or_else(|_| Err(io::Error::other("the power switch panicked"))).and(outcome)
        })
    }

    /// The targets of all `off` and `reboot` requests since the last call.
    pub fn take_fenced(&self) -> Vec<String> {
        std::mem::take(&mut self.fenced.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Moves the calling thread into the machines' network.
    fn serve(&self, end: &Receiver<()>) -> io::Result<()> {
        rustix::thread::move_into_link_name_space(
            File::open(format!("/run/netns/{}", self.network))?.as_fd(),
            None,
        )?;
        let listener = TcpListener::bind(ADDRESS)?;
        listener.set_nonblocking(true)?;
        while end.recv_timeout(Duration::from_millis(50)) == Err(RecvTimeoutError::Timeout) {
            if let Ok((stream, _)) = listener.accept()
                && let Err(error) = self.answer(&stream)
            {
                println!("  power switch: {error}");
            }
        }
        Ok(())
    }

    /// The answer is the agent's exit code. Without one, the agent fails.
    fn answer(&self, mut stream: &TcpStream) -> io::Result<()> {
        let mut request = String::new();
        stream.set_read_timeout(Some(Duration::from_secs(20)))?;
        BufReader::new(stream).read_line(&mut request)?;
        let (action, name) = request.trim().split_once(' ').unwrap_or_default();
        println!("  power switch: {action} {name}");
        let vm = self.get(name)?;
        if matches!(action, "off" | "reboot") {
            self.fenced.lock().unwrap_or_else(PoisonError::into_inner).push(name.to_owned());
        }
        match action {
            "status" => return writeln!(stream, "{}", if vm.is_on() { 0 } else { 2 }),
            "on" => vm.power_on()?,
            "off" => vm.power_off()?,
            "reboot" => vm.power_off().and_then(|()| vm.power_on())?,
            _ => return Err(io::Error::other("unknown action")),
        }
        writeln!(stream, "0")
    }
}
