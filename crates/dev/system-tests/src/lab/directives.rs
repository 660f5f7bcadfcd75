//! The directives of [scripts](crate::script) that need namespaces:
//!
//! | directive | effect |
//! | --- | --- |
//! | `lab watch` | from here on, a step fails if a Dummy or a floating address has been on two hosts at once |
//! | `lab twice NAME` | waits until that has happened to this one, and ends the watch |
//! | `lab deafen HOST` | nothing reaches the host until its next boot, but it is still heard |
//! | `lab cables KEY=NUMBER...` | gives every host a bad [`Cable`]. A frame between two hosts passes two |
//! | `lab mend` | undoes that |
//! | `lab peer` | puts the example `peer` of `messaging` into the shared folder |

use std::any::Any;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::{fs, io};

use test_support::hosts::relay::Cable;
use test_support::hosts::{Hosts, Namespaces};
use test_support::{program, workspace_root};

use super::steps::wait;
use super::watcher::Watcher;
use crate::cluster::Cluster;
use crate::script::unknown;

/// The watcher of one script, if it has one.
#[derive(Default)]
pub struct Directives(Mutex<Option<Watcher>>);

impl Directives {
    /// Runs the words after `lab`.
    pub fn run(&self, words: &[&str], cluster: &Cluster) -> io::Result<()> {
        let hosts: Arc<dyn Any + Send + Sync> = cluster.hosts.clone();
        let hosts = hosts.downcast::<Namespaces>().map_err(|_| io::Error::other("lab needs namespaces"))?;
        match *words {
            ["watch"] => *self.watcher() = Some(Watcher::start(hosts, super::PAUSE)),
            ["twice", name] => {
                let is_named = |error: io::Error| error.to_string().starts_with(&format!("{name} on "));
                wait("a second copy", || self.check().is_err_and(is_named))?;
                *self.watcher() = None;
            }
            ["deafen", host] => hosts.deafen(&cluster.resolve(host))?,
            ["cables", ref settings @ ..] => {
                let cable = cable(settings).ok_or_else(|| unknown(words))?;
                hosts.names().iter().try_for_each(|host| hosts.worsen(host, cable))?;
            }
            ["mend"] => hosts.names().iter().try_for_each(|host| hosts.mend(host))?,
            ["peer"] => {
                let peer = program::example(&workspace_root(), "peer").map_err(io::Error::other)?;
                fs::copy(peer, hosts.shared().join("peer"))?;
            }
            _ => return Err(unknown(words)),
        }
        Ok(())
    }

    /// Fails if the watcher has seen a second copy.
    pub fn check(&self) -> io::Result<()> {
        self.watcher().as_ref().map_or(Ok(()), Watcher::check)
    }

    fn watcher(&self) -> MutexGuard<'_, Option<Watcher>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn cable(settings: &[&str]) -> Option<Cable> {
    settings.iter().try_fold(Cable::default(), |cable, setting| {
        let (key, number) = setting.split_once('=')?;
        let number = number.parse().ok()?;
        match key {
            "delay" => Some(Cable { delay: number, ..cable }),
            "jitter" => Some(Cable { jitter: number, ..cable }),
            "loss" => Some(Cable { loss: number, ..cable }),
            "replay" => Some(Cable { replay: number, ..cable }),
            _ => None,
        }
    })
}
