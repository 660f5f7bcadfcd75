//! Hands a message to the host's `sendmail`.

use std::io::{self, Read, Seek, Write};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use super::Message;

const TIMEOUT: Duration = Duration::from_secs(30);

pub(super) fn program() -> Option<&'static str> {
    let all = [
        "/usr/sbin/sendmail",
        "/usr/lib/sendmail",
        "/usr/bin/sendmail",
        "/usr/local/sbin/sendmail",
        "/usr/local/bin/sendmail",
    ];
    all.into_iter().find(|it| Path::new(it).exists())
}

fn text(address: &str, message: &Message) -> String {
    let subject = String::from_iter(
        message
            .subject()
            .chars()
            .take(200)
            .map(|it| if it == ' ' || it.is_ascii_graphic() { it } else { '?' }),
    );
    let date =
        jiff::Timestamp::from_second(message.at).unwrap_or_default().strftime("%a, %d %b %Y %H:%M:%S +0000");
    format!(
        "To: {address}\nSubject: {subject}\nDate: {date}\nAuto-Submitted: auto-generated\nMIME-Version: 1.0\n\
         Content-Type: text/plain; charset=utf-8\nContent-Transfer-Encoding: 8bit\n\n{}\n",
        folded(&message.text())
    )
}

/// A line of a mail has at most 998 bytes.
fn folded(text: &str) -> String {
    let (mut result, mut length) = (String::new(), 0);
    for it in text.chars() {
        if it != '\n' && length > if it == ' ' { 900 } else { 990 } {
            result.push('\n');
            length = 0;
        }
        result.push(it);
        length = if it == '\n' { 0 } else { length + it.len_utf8() };
    }
    result
}

/// A file in memory: a pipe could block, and the disk may be full.
fn buffer() -> io::Result<std::fs::File> {
    Ok(rustix::fs::memfd_create("mail", rustix::fs::MemfdFlags::CLOEXEC)?.into())
}

pub(super) fn send(address: &str, message: &Message) -> io::Result<()> {
    let missing =
        || io::Error::other("sendmail is not installed; postfix, exim4, msmtp-mta and dma provide it");
    let (mut input, mut errors) = (buffer()?, buffer()?);
    input.write_all(text(address, message).as_bytes())?;
    input.rewind()?;
    let mut command = Command::new(program().ok_or_else(missing)?);
    let mut child = command
        .args(["-i", "--", address])
        .stdin(input)
        .stdout(Stdio::null())
        .stderr(errors.try_clone()?)
        .spawn()?;
    let began = Instant::now();
    let status = loop {
        match child.try_wait()? {
            Some(status) => break status,
            None if began.elapsed() > TIMEOUT => {
                child.kill().and_then(|()| child.wait())?;
                return Err(io::Error::other(format!(
                    "sendmail has not finished within {} s",
                    TIMEOUT.as_secs()
                )));
            }
            None => std::thread::sleep(Duration::from_millis(50)),
        }
    };
    if status.success() {
        return Ok(());
    }
    let mut said = Vec::new();
    errors.rewind().and_then(|()| errors.take(200).read_to_end(&mut said))?;
    let said = String::from_utf8_lossy(&said);
    Err(io::Error::other(format!(
        "sendmail has failed: {}",
        said.lines().next().map_or_else(|| status.to_string(), str::to_owned)
    )))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_line_is_folded_and_loses_nothing() {
        for text in ["word ".repeat(500), "ü".repeat(2000)] {
            let folded = folded(&text);
            assert!(folded.lines().all(|it| it.len() <= 998) && folded.replace('\n', "") == text);
        }
    }
}
