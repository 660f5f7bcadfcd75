//! What the reference clusters share: clients that write numbered records, and the
//! [`ledger`] that checks them from outside the cluster. [Scripts](crate::script) get these directives:
//!
//! | directive | effect |
//! | --- | --- |
//! | `writes client HOST COMMAND` | starts a client. It must get service back after every fault |
//! | `writes probe HOST COMMAND` | starts a client that may fail, such as one per node to find a second writer |
//! | `writes resume` | waits until every client has written a new record |
//! | `writes exclusive HOST COMMAND` | `resume`; checks for lost writes and for two writers; prints the downtime |
//! | `writes shared HOST COMMAND` | the same for a service that may have several writers |
//! | `writes damaged HOST COMMAND` | passes only if both checks fail |
//! | `writes stop` | stops all clients; their records are still checked |
//!
//! A client reads one record number per line. It answers `ok SERVER` when that server has synced the record, and any other line
//! if the write failed. It is restarted if it exits. The command of a check prints all stored numbers, one per line.
//!
//! Downtime and writers are judged since the previous check, so put a check between a move and the move back.

mod client;
pub mod ledger;

use std::collections::BTreeSet;
use std::io;
use std::process::Command;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use crate::script;
use client::Client;
use ledger::Ledger;

/// Long enough for a failover on emulated machines.
const TIMEOUT: Duration = Duration::from_secs(600);

/// The clients of one script, and what they have written.
#[derive(Default)]
pub struct Writes {
    ledger: Arc<Mutex<Ledger>>,
    clients: Mutex<Vec<Client>>,
    probes: Mutex<Vec<Client>>,
}

impl Writes {
    /// Runs the words after `writes`. `shell` takes a host and a command line.
    pub fn run(&self, words: &[&str], shell: impl Fn(&str, &str) -> io::Result<Command>) -> io::Result<()> {
        match *words {
            ["resume"] => self.resume()?,
            ["stop"] => [&self.clients, &self.probes].into_iter().for_each(|list| lock(list).clear()),
            [kind @ ("client" | "probe"), host, ref line @ ..] => {
                let line = line.join(" ");
                let client = Client::start(format!("{host}: {line}"), shell(host, &line)?, &self.ledger);
                lock(if kind == "client" { &self.clients } else { &self.probes }).push(client);
            }
            [kind @ ("exclusive" | "shared" | "damaged"), host, ref line @ ..] => {
                match (kind, self.check(shell(host, &line.join(" "))?)?) {
                    ("damaged", [Err(lost), Err(writers)]) => println!("  as expected: {lost}; {writers}"),
                    ("damaged", found) => return Err(io::Error::other(format!("a check passed: {found:?}"))),
                    ("shared", [stored, _]) => stored.map_err(io::Error::other)?,
                    (_, [stored, writers]) => stored.and(writers).map_err(io::Error::other)?,
                }
            }
            _ => return Err(script::unknown(words)),
        }
        Ok(())
    }

    /// When the writes so far were acknowledged.
    pub fn acknowledged(&self) -> Vec<Instant> {
        lock(&self.ledger).acknowledged()
    }

    /// Waits for a new write, and returns the acknowledged records that `reader` does not print.
    pub fn lost(&self, reader: Command) -> io::Result<Vec<u64>> {
        self.resume()?;
        let ledger = lock(&self.ledger).clone();
        Ok(ledger.lost(&read_records(reader)?).iter().map(|write| write.number).collect())
    }

    fn resume(&self) -> io::Result<()> {
        let begun = Instant::now();
        for client in lock(&self.clients).iter() {
            while !lock(&self.ledger).has_written_since(&client.name, begun) {
                if begun.elapsed() > TIMEOUT {
                    let answer = client.last_answer();
                    return Err(io::Error::other(format!("{} has no service: {answer}", client.name)));
                }
                std::thread::sleep(Duration::from_millis(50));
            }
        }
        Ok(())
    }

    /// Whether all records are stored, and whether there was one writer at a time.
    fn check(&self, reader: Command) -> io::Result<[Result<(), String>; 2]> {
        self.resume()?;
        // taken first: the reader need not see what is acknowledged while it runs
        let ledger = lock(&self.ledger).close_period();
        let stored = read_records(reader)?;
        for client in lock(&self.clients).iter() {
            let downtime = ledger.downtime(&client.name).as_secs_f64();
            println!("  downtime {downtime:.2} s ({}); {} records stored", client.name, stored.len());
        }
        Ok([ledger.check_stored(&stored), ledger.check_one_writer()])
    }
}

fn read_records(mut reader: Command) -> io::Result<BTreeSet<u64>> {
    let output = reader.output()?;
    if !output.status.success() {
        let error = String::from_utf8_lossy(&output.stderr);
        return Err(io::Error::other(format!("the records cannot be read ({}): {error}", output.status)));
    }
    // a write that was interrupted may have left anything
    Ok(String::from_utf8_lossy(&output.stdout).lines().filter_map(|line| line.trim().parse().ok()).collect())
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_client_is_restarted_and_its_records_are_checked() {
        let folder = tempfile::tempdir().unwrap();
        let writes = Writes::default();
        let run = |line: &str| {
            writes.run(&line.split(' ').collect::<Vec<_>>(), |_, line| {
                let mut shell = Command::new("sh");
                shell.args(["-c", line]).current_dir(&folder);
                Ok(shell)
            })
        };
        run("client here read n; echo $n >>records; echo ok one").unwrap();
        run("resume").unwrap();
        run("exclusive here cat records").unwrap();
        run("stop").unwrap();
        assert!(run("shared here sed 1d records").unwrap_err().to_string().contains("lost"));
        assert!(run("damaged here cat records").is_err());
    }
}
