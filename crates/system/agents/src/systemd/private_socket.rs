//! A connection to systemd's private socket, which `systemctl` uses too. It needs no bus, and only root can open it.
//!
//! On that socket systemd puts its well-known name into the sender field, where zbus accepts only a unique name. So a relay
//! changes the name's first byte to a colon.

use std::io;
use std::path::Path;

use tokio::io::{AsyncBufRead, AsyncBufReadExt, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::net::UnixStream;
use zbus::Connection;

const SENDER: &[u8] = b"org.freedesktop.systemd1\0";

/// Begins the header field with the sender: its code, and the signature of a string. The string's length follows.
const SENDER_FIELD: [u8; 4] = [7, 1, b's', 0];

/// The part of a header before its fields, in bytes.
const FIXED_HEADER: usize = 16;

/// Header fields and the body begin at multiples of this.
const ALIGNMENT: usize = 8;

/// The limit of D-Bus, in bytes.
const MAX_MESSAGE: usize = 128 << 20;

pub(super) async fn connect(socket: &Path) -> zbus::Result<Connection> {
    let (systemd, (own, relayed)) = (UnixStream::connect(socket).await?, UnixStream::pair()?);
    tokio::spawn(relay(systemd, relayed));
    zbus::connection::Builder::unix_stream(own.into_std()?).p2p().build().await
}

/// Ends when either side closes its connection, and closes the other one.
async fn relay(mut systemd: UnixStream, mut client: UnixStream) {
    let ((from_systemd, mut to_systemd), (mut from_client, to_client)) = (systemd.split(), client.split());
    tokio::select! {
        _ = tokio::io::copy(&mut from_client, &mut to_systemd) => {}
        _ = forward(BufReader::new(from_systemd), to_client) => {}
    }
}

async fn forward(mut from: impl AsyncBufRead + Unpin, mut to: impl AsyncWrite + Unpin) -> io::Result<()> {
    while let Some(first) = from.fill_buf().await?.first().copied() {
        let mut bytes = Vec::new();
        // a message begins with its byte order, and no line of the authentication does
        match first {
            b'l' | b'B' => bytes = read_message(&mut from).await?,
            _ => _ = from.read_until(b'\n', &mut bytes).await?,
        }
        to.write_all(&bytes).await?;
    }
    Ok(())
}

/// Returns the next message, with a sender that zbus accepts.
async fn read_message(from: &mut (impl AsyncBufRead + Unpin)) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; FIXED_HEADER];
    from.read_exact(&mut bytes).await?;
    let length_at = |at: usize| {
        let number = [bytes[at], bytes[at + 1], bytes[at + 2], bytes[at + 3]];
        let length = if bytes[0] == b'l' { u32::from_le_bytes(number) } else { u32::from_be_bytes(number) };
        Some(length as usize).filter(|it| *it <= MAX_MESSAGE).ok_or(io::ErrorKind::InvalidData)
    };
    let (body, header) = (length_at(4)?, (FIXED_HEADER + length_at(12)?).next_multiple_of(ALIGNMENT));
    bytes.resize(header + body, 0);
    from.read_exact(&mut bytes[FIXED_HEADER..]).await?;
    let is_sender = |at: &usize| {
        bytes[*at..].starts_with(&SENDER_FIELD) && bytes[at + ALIGNMENT..header].starts_with(SENDER)
    };
    if let Some(field) = (FIXED_HEADER..header).step_by(ALIGNMENT).find(is_sender) {
        bytes[field + ALIGNMENT] = b':';
    }
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_the_sender_field_is_changed() {
        let signal = zbus::Message::signal("/a", "org.freedesktop.systemd1", "B");
        let signal = signal.sender(":rg.freedesktop.systemd1").build(&"org.freedesktop.systemd1").unwrap();
        let accepted = [b"OK 1234\r\n", &signal.data()[..], &signal.data()[..]].concat();
        let sent = Vec::from_iter(accepted.iter().map(|byte| if *byte == b':' { b'o' } else { *byte }));
        let mut forwarded = Vec::new();
        forward(&sent[..], &mut forwarded).await.unwrap();
        let colons = |bytes: &[u8]| bytes.windows(3).filter(|it| *it == b":rg").count();
        assert_eq!((colons(&sent), colons(&forwarded), forwarded.len()), (0, 2, sent.len()));
    }
}
