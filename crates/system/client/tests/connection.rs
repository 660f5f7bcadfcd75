//! The client against a node that is played by hand: slow, silent, or gone in the middle.

#![allow(clippy::unwrap_used)] // a test

use std::io::{BufRead, BufReader, Read, Write};
use std::os::unix::net::{UnixListener, UnixStream};
use std::time::Duration;

use client::{Client, Error};

/// Plays the node in a thread while `ask` uses a client.
fn with_node(node: impl FnOnce(&UnixListener) + Send, ask: impl FnOnce(Client)) {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("api.sock");
    let listener = UnixListener::bind(&path).unwrap();
    std::thread::scope(|scope| {
        scope.spawn(|| node(&listener));
        ask(Client::connect(&path).unwrap());
    });
}

/// Takes a connection and reads one request; with the length of its body.
fn take_request(listener: &UnixListener) -> (UnixStream, usize) {
    let mut reader = BufReader::new(listener.accept().unwrap().0);
    let head = reader.by_ref().lines().map(Result::unwrap).take_while(|line| !line.is_empty());
    let lengths: Vec<usize> =
        head.filter_map(|line| line.strip_prefix("content-length: ")?.parse().ok()).collect();
    let mut body = vec![0; lengths.iter().sum()];
    reader.read_exact(&mut body).unwrap();
    (reader.into_inner(), body.len())
}

fn answer(stream: &mut UnixStream, body: &str) {
    write!(stream, "HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n{body}", body.len()).unwrap();
}

const LARGE: usize = 4 << 20;

#[test]
fn requests_and_answers_may_be_larger_than_the_socket_holds() {
    let node = |listener: &UnixListener| {
        let (mut stream, length) = take_request(listener);
        answer(&mut stream, &format!("{}{{}}", " ".repeat(length)));
        assert!(length > LARGE);
    };
    with_node(node, |mut client| {
        let change = api::AttributeChange { value: Some("x".repeat(LARGE)), ..Default::default() };
        client.change_attribute(&change).unwrap();
    });
}

#[test]
fn a_silent_node_is_given_up_and_asked_anew() {
    let node = |listener: &UnixListener| {
        let _silent = take_request(listener);
        answer(&mut take_request(listener).0, "second");
    };
    with_node(node, |mut client| {
        client.set_timeout(Duration::from_millis(50));
        assert!(matches!(client.get_text("/cib", &[]), Err(Error::Timeout { .. })));
        client.set_timeout(Duration::MAX);
        assert_eq!(client.get_text("/cib", &[]).unwrap(), "second");
    });
}

#[test]
fn a_node_that_goes_away_before_the_end_of_its_answer_is_an_error() {
    for said in ["", "HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\nhalf"] {
        let node = |listener: &UnixListener| take_request(listener).0.write_all(said.as_bytes()).unwrap();
        with_node(node, |mut client| {
            assert!(matches!(client.get_text("/cib", &[]), Err(Error::Broken { .. })), "{said}");
        });
    }
}

#[test]
fn a_quiet_journal_is_told_from_one_that_has_ended() {
    let (end, ending) = std::sync::mpsc::channel();
    let node = move |listener: &UnixListener| {
        let (mut stream, _) = take_request(listener);
        stream.write_all(b"HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n3\r\n:\n\n\r\n").unwrap();
        ending.recv().unwrap();
        stream.write_all(b"0\r\n\r\n").unwrap();
    };
    with_node(node, move |client| {
        let mut events = client.events(&api::EventQuery::default()).unwrap();
        assert!(events.next_within(Duration::from_millis(20)).unwrap().is_none() && !events.ended());
        end.send(()).unwrap();
        assert!(events.next_within(Duration::MAX).unwrap().is_none() && events.ended());
    });
}

#[test]
fn a_connection_closed_between_requests_is_reopened() {
    let step = std::sync::Barrier::new(2);
    let node = |listener: &UnixListener| {
        let (mut stream, _) = take_request(listener);
        answer(&mut stream, "first");
        step.wait();
        drop(stream);
        step.wait();
        answer(&mut take_request(listener).0, "second");
    };
    with_node(node, |mut client| {
        assert_eq!(client.get_text("/cib", &[]).unwrap(), "first");
        step.wait();
        step.wait();
        assert_eq!(client.get_text("/cib", &[]).unwrap(), "second");
    });
}
