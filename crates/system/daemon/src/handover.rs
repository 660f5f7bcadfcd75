//! The socket on which the supervisor of a new release asks this daemon to make room (rule 4.38.10). Later releases use it too.
//!
//! The supervisor sends [`ASK`] or [`END`]. The answer is a line: what a restart would interrupt, or nothing. After an empty
//! answer to [`END`], the daemon exits with [`EXIT_CODE`] and leaves its resources running.

use std::io::{self, BufRead, BufReader, Write};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::UnixListener;
use tokio::sync::{mpsc, oneshot};

use crate::driver::Command;

pub(crate) const SOCKET: &str = "handover";
pub(crate) const ASK: u8 = b'?';
pub(crate) const END: u8 = b'!';
pub(crate) const EXIT_CODE: i32 = 75;

const ANSWER_TIME: Duration = Duration::from_secs(2);

/// Serves until the runtime ends.
pub(crate) async fn serve(listener: UnixListener, commands: mpsc::Sender<Command>) {
    loop {
        match listener.accept().await {
            Ok((stream, _)) => drop(tokio::spawn(answer(stream, commands.clone()))),
            Err(_) => tokio::time::sleep(ANSWER_TIME).await,
        }
    }
}

async fn answer(mut stream: tokio::net::UnixStream, commands: mpsc::Sender<Command>) -> Option<()> {
    let (ends, (reply, answer)) = (stream.read_u8().await.ok()? == END, oneshot::channel());
    commands.send(Command::HandOver { ends, reply }).await.ok()?;
    let obstacle = answer.await.ok()?.unwrap_or_default();
    stream.write_all(format!("{obstacle}\n").as_bytes()).await.ok()
}

/// The supervisor's part.
pub(crate) fn request(directory: &Path, request: u8) -> io::Result<Option<String>> {
    let mut stream = UnixStream::connect(directory.join(SOCKET))?;
    stream.set_read_timeout(Some(ANSWER_TIME))?;
    stream.write_all(&[request])?;
    let mut line = String::new();
    BufReader::new(stream).read_line(&mut line)?;
    let obstacle = line.strip_suffix('\n').ok_or(io::ErrorKind::UnexpectedEof)?;
    Ok(Some(obstacle.to_owned()).filter(|it| !it.is_empty()))
}
