//! Tests of the whole program on real hosts. `tests/system.rs` lists them; the crate `benchmarks` measures with the same code.

pub mod acceptance;
pub mod api;
pub mod cluster;
pub mod corosync;
pub mod figures;
pub mod lab;
pub mod live;
pub mod random_test;
pub mod reference;
pub mod script;
pub mod twin;

use std::net::SocketAddr;
use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

/// Tests start their own program again in other namespaces, as a client or a bad cable. A `main` calls this first, and
/// exits if it returns a code. `write-stories` is for people: see [`twin`].
pub fn run_as_helper() -> Option<ExitCode> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let words: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let outcome = match &words[..] {
        ["poll", address, path] => poll(address.parse().ok()?, path),
        ["relay", words @ ..] if !words.first()?.starts_with('-') => test_support::hosts::relay::run(words),
        ["write-stories", words @ ..] => write_stories(words),
        _ => return None,
    };
    Some(test_support::report::exit(outcome.map(|()| true)))
}

fn write_stories(words: &[&str]) -> Result<(), String> {
    let [folder, count] = words else { return Err("usage: write-stories FOLDER COUNT".to_owned()) };
    let count = count.parse().map_err(|_| format!("write-stories: {count} is not a number of stories"))?;
    twin::generate::write(&test_support::workspace_root().join(folder), count)
        .map_err(|error| format!("{folder}: {error}"))
}

fn poll(address: SocketAddr, path: &str) -> Result<(), String> {
    live::client::poll(address, Path::new(path), Duration::from_secs(30 * 60))
        .map_err(|error| format!("{path}: {error}"))
}
