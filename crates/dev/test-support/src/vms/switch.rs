//! The power switch of the virtual machines. The agent `fence_lab` sends it a line with an action and a host.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::os::fd::AsFd;
use std::time::Duration;

use super::Vms;
use crate::hosts::switch::Switch;

/// On the network `admin`.
const ADDRESS: (&str, u16) = ("10.88.0.254", 7000);

impl Vms {
    /// Moves the calling thread into the machines' network.
    pub(super) fn serve_network(&self, switch: &Switch) -> io::Result<()> {
        rustix::thread::move_into_link_name_space(
            File::open(format!("/run/netns/{}", self.network))?.as_fd(),
            None,
        )?;
        let listener = TcpListener::bind(ADDRESS)?;
        listener.set_nonblocking(true)?;
        while switch.stays_open() {
            if let Ok((stream, _)) = listener.accept()
                && let Err(error) = self.answer(&stream, switch)
            {
                println!("  power switch: {error}");
            }
        }
        Ok(())
    }

    /// The answer is the agent's exit code. Without one, the agent fails.
    fn answer(&self, mut stream: &TcpStream, switch: &Switch) -> io::Result<()> {
        let mut request = String::new();
        stream.set_read_timeout(Some(Duration::from_secs(20)))?;
        BufReader::new(stream).read_line(&mut request)?;
        let (action, name) = request.trim().split_once(' ').unwrap_or_default();
        println!("  power switch: {action} {name}");
        let vm = self.get(name)?;
        if matches!(action, "off" | "reboot") {
            switch.note(name);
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
