//! Asks for the user and password with which to log in to other hosts.

use std::io::{self, IsTerminal};

use crate::Secret;

/// What the command line has given.
#[derive(Default)]
pub struct Login<'a> {
    pub user: Option<&'a str>,
    pub password: Option<&'a str>,
    /// Do not ask whether the fingerprints are right.
    pub is_confirmed: bool,
}

impl Login<'_> {
    /// Reads the rest from standard input. At a terminal it also shows `fingerprints`, of the hosts that get the password.
    pub(crate) fn complete(&self, fingerprints: &str) -> io::Result<(String, Secret)> {
        let user = self.user.map_or_else(|| ask("Username: "), |user| Ok(user.to_owned()))?;
        if user.is_empty() {
            return Err(io::Error::other("no user name is given: hacluster is the usual one"));
        }
        if let Some(password) = self.password {
            return Ok((user, password.into()));
        }
        let hidden = Hidden::new();
        let password = ask("Password: ")?;
        drop(hidden);
        eprintln!();
        if io::stdin().is_terminal() {
            eprint!("{fingerprints}");
            let question = "'systole host' on each of them should show the same. Send the password? [Y/n] ";
            if !self.is_confirmed
                && !matches!(ask(question)?.trim().to_lowercase().as_str(), "" | "y" | "yes")
            {
                return Err(io::Error::other("Canceled"));
            }
        }
        Ok((user, password.into()))
    }
}

fn ask(question: &str) -> io::Result<String> {
    eprint!("{question}");
    let mut text = String::new();
    io::stdin().read_line(&mut text)?;
    Ok(text.trim_end_matches(['\r', '\n']).to_owned())
}

/// A terminal that does not show what is typed, until this is dropped.
struct Hidden(Option<rustix::termios::Termios>);

impl Hidden {
    fn new() -> Hidden {
        use rustix::termios::{LocalModes, OptionalActions, tcgetattr, tcsetattr};
        let before = tcgetattr(std::io::stdin()).ok();
        if let Some(mut modes) = before.clone() {
            modes.local_modes.remove(LocalModes::ECHO);
            // shown is better than not read
            let _ = tcsetattr(std::io::stdin(), OptionalActions::Now, &modes);
        }
        Hidden(before)
    }
}

impl Drop for Hidden {
    fn drop(&mut self) {
        if let Some(before) = &self.0 {
            let _ =
                rustix::termios::tcsetattr(std::io::stdin(), rustix::termios::OptionalActions::Now, before);
        }
    }
}
