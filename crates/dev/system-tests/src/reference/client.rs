//! Feeds record numbers to a client program. Its answers are timed and kept here, so they survive the loss of its host.

use std::io::{self, BufRead, BufReader, Write as _};
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::{Duration, Instant};

use super::ledger::{Ledger, Write};
use super::lock;

/// Between two writes. This is the resolution of the downtime.
const PAUSE: Duration = Duration::from_millis(100);
const RESTART_DELAY: Duration = Duration::from_secs(1);

/// Stops when it is dropped.
pub struct Client {
    pub name: String,
    state: Arc<Mutex<State>>,
}

#[derive(Default)]
struct State {
    is_stopped: bool,
    child: Option<Child>,
    last_answer: String,
}

impl Client {
    pub fn start(name: String, mut command: Command, ledger: &Arc<Mutex<Ledger>>) -> Client {
        let client = Client { name: name.clone(), state: Arc::default() };
        let (state, ledger) = (Arc::clone(&client.state), Arc::clone(ledger));
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
        // never joined: a write to a dead server can block for ever
        thread::spawn(move || {
            while !lock(&state).is_stopped {
                if let Err(error) = feed(&name, &mut command, &state, &ledger) {
                    lock(&state).last_answer = error.to_string();
                }
                lock(&state).kill();
                thread::sleep(RESTART_DELAY);
            }
        });
        client
    }

    pub fn last_answer(&self) -> String {
        lock(&self.state).last_answer.clone()
    }
}

impl Drop for Client {
    fn drop(&mut self) {
        let mut state = lock(&self.state);
        state.is_stopped = true;
        state.kill();
    }
}

impl State {
    fn kill(&mut self) {
        if let Some(mut child) = self.child.take() {
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}

/// Runs the program once.
fn feed(name: &str, command: &mut Command, state: &Mutex<State>, ledger: &Mutex<Ledger>) -> io::Result<()> {
    let mut child = command.spawn()?;
    let (mut input, output) = child.stdin.take().zip(child.stdout.take()).expect("both are piped");
    lock(state).child = Some(child);
    let mut answers = BufReader::new(output).lines();
    while !lock(state).is_stopped {
        let (number, sent) = (lock(ledger).next_number(), Instant::now());
        input.write_all(format!("{number}\n").as_bytes())?;
        let answer = answers.next().ok_or_else(|| io::Error::other("the client has exited"))??;
        if let Some(server) = answer.strip_prefix("ok ") {
            let (client, server) = (name.to_owned(), server.to_owned());
            lock(ledger).add(Write { number, client, server, sent, acknowledged: Instant::now() });
        }
        lock(state).last_answer = answer;
        thread::sleep(PAUSE);
    }
    Ok(())
}
