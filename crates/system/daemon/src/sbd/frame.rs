//! The header that Pacemaker's libraries put before each libqb message (rule 4.60.10). Numbers are in host byte order.

const HEADER: usize = 40;
const ID: usize = 0;
const TOTAL_SIZE: usize = 8;
const TEXT_SIZE: usize = 24;

const VERSION: u8 = 1;
const WANTS_RESPONSE: u32 = 0x200;

/// sbd's requests have a few hundred bytes.
pub(super) const MAX_REQUEST: usize = 4096;

/// The two headers have the same size and version number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Layout {
    /// Of libraries that compress long messages.
    Compressing,
    /// Of later Pacemaker 3 libraries, which split them.
    Multipart,
}

impl Layout {
    /// The offset of the version byte. The flags are directly before it.
    fn version_offset(self) -> usize {
        match self {
            Layout::Compressing => 36,
            Layout::Multipart => 32,
        }
    }

    /// A whole message. `text` must be short: it is neither compressed nor split.
    pub(super) fn encode(self, id: u32, text: &str) -> Vec<u8> {
        let mut bytes = [&[0; HEADER], text.as_bytes(), &[0]].concat();
        let size = |length: usize| u32::try_from(length).unwrap_or(u32::MAX);
        for (offset, value) in [(ID, id), (TOTAL_SIZE, size(bytes.len())), (TEXT_SIZE, size(text.len() + 1))]
        {
            bytes[offset..offset + 4].copy_from_slice(&value.to_ne_bytes());
        }
        bytes[self.version_offset()] = VERSION;
        bytes
    }
}

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Frame<'a> {
    pub layout: Layout,
    pub id: u32,
    /// The client blocks until a response comes. Otherwise it only reads events.
    pub wants_response: bool,
    pub text: &'a str,
}

impl Frame<'_> {
    /// `None` for anything but a whole, uncompressed message.
    pub(super) fn decode(bytes: &[u8]) -> Option<Frame<'_>> {
        let (header, body) = bytes.split_at_checked(HEADER)?;
        let number = |offset: usize| header[offset..].first_chunk().copied().map(u32::from_ne_bytes);
        let layouts = [Layout::Compressing, Layout::Multipart];
        let layout = layouts.into_iter().find(|layout| header[layout.version_offset()] == VERSION)?;
        if usize::try_from(number(TEXT_SIZE)?) != Ok(body.len()) {
            return None;
        }
        let wants_response = number(layout.version_offset() - 4)? & WANTS_RESPONSE != 0;
        let text = std::str::from_utf8(body.strip_suffix(&[0])?).ok()?;
        Some(Frame { layout, id: number(ID)?, wants_response, text })
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    #[test]
    fn both_layouts_are_recognised() {
        let version = u32::from_ne_bytes([1, 0, 0, 0]);
        for (layout, end) in
            [(Layout::Compressing, [0, 0x200, version]), (Layout::Multipart, [0x200, version, 0])]
        {
            let header = [7, 0, 45, 0, 0, 0, 5].into_iter().chain(end).flat_map(u32::to_ne_bytes);
            let bytes: Vec<u8> = header.chain(*b"<a/>\0").collect();
            assert_eq!(
                Frame::decode(&bytes),
                Some(Frame { layout, id: 7, wants_response: true, text: "<a/>" })
            );
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn only_whole_messages_are_decoded(id: u32, text in ".{0,40}", place: usize, byte: u8) {
            for layout in [Layout::Compressing, Layout::Multipart] {
                let mut bytes = layout.encode(id, &text);
                prop_assert_eq!(Frame::decode(&bytes), Some(Frame { layout, id, wants_response: false, text: &text }));
                let place = place % bytes.len();
                prop_assert_eq!(Frame::decode(&bytes[..place]), None);
                bytes[place] = byte;
                prop_assert!(Frame::decode(&bytes).is_none_or(|frame| frame.text.len() == text.len()));
            }
        }
    }
}
