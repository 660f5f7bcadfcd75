//! From bytes to text: in the encoding that the text begins with (a mark, or every other byte zero), that an XML
//! declaration names, else UTF-8. Nothing is guessed: what does not fit is told.

use std::io;

use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE};

use super::unusable;

/// The text, without a mark in front.
pub fn decode(bytes: Vec<u8>) -> io::Result<String> {
    match encoding_of(&bytes)? {
        (encoding, mark) if encoding == UTF_8 => from_utf_8(bytes, mark),
        (encoding, mark) => decode_from(encoding, &bytes[mark..]),
    }
}

/// As [`decode`], but a line that begins with `#` may have any bytes, and lines may end as they did on old Macs.
pub fn decode_with_comments(bytes: Vec<u8>) -> io::Result<String> {
    let text = decode_but_comments(bytes)?;
    Ok(if text.contains('\n') { text } else { text.replace('\r', "\n") })
}

fn decode_but_comments(bytes: Vec<u8>) -> io::Result<String> {
    match encoding_of(&bytes)? {
        (encoding, 0) if encoding == UTF_8 && std::str::from_utf8(&bytes).is_err() => {
            let line = |line: &[u8]| match line.trim_ascii_start().starts_with(b"#") {
                true => String::from_utf8_lossy(line).into_owned().into_bytes(),
                false => line.to_vec(),
            };
            let lines: Vec<Vec<u8>> = bytes.split(|byte| *byte == b'\n').map(line).collect();
            from_utf_8(lines.join(&b'\n'), 0)
        }
        _ => decode(bytes),
    }
}

/// The encoding, and how many bytes its mark has.
fn encoding_of(bytes: &[u8]) -> io::Result<(&'static Encoding, usize)> {
    if bytes.starts_with(&[0xFF, 0xFE, 0, 0]) || bytes.starts_with(&[0, 0, 0xFE, 0xFF]) {
        return Err(unknown("UTF-32"));
    }
    if let Some(marked) = Encoding::for_bom(bytes) {
        return Ok(marked);
    }
    match bytes {
        [0, 1..=0x7F, ..] => Ok((UTF_16BE, 0)),
        [1..=0x7F, 0, ..] => Ok((UTF_16LE, 0)),
        _ => Ok((declared(bytes)?, 0)),
    }
}

/// What the XML declaration names; UTF-8 without one.
fn declared(bytes: &[u8]) -> io::Result<&'static Encoding> {
    let Some(label) = declared_label(bytes) else { return Ok(UTF_8) };
    let known = Encoding::for_label(label).filter(|encoding| encoding.name() != "replacement");
    let encoding = known.ok_or_else(|| unknown(&String::from_utf8_lossy(label)))?;
    // whoever reads the declaration as bytes has no two bytes a letter
    Ok(if [UTF_16LE, UTF_16BE].contains(&encoding) { UTF_8 } else { encoding })
}

fn unknown(name: &str) -> io::Error {
    unusable(format!("unsupported encoding {name}: save it as UTF-8"))
}

/// The value of `encoding` in a declaration, before which there may be blanks and comments.
fn declared_label(bytes: &[u8]) -> Option<&[u8]> {
    let mut rest = bytes.trim_ascii_start();
    while rest.starts_with(b"<!--") {
        rest = rest[position(rest, b"-->")? + 3..].trim_ascii_start();
    }
    let rest = rest.strip_prefix(b"<?xml")?;
    let declaration = &rest[..position(rest, b"?>")?];
    let value = declaration[position(declaration, b"encoding")? + "encoding".len()..].trim_ascii_start();
    let value = value.strip_prefix(b"=")?.trim_ascii_start();
    let (quote, value) = value.split_first().filter(|(quote, _)| matches!(quote, b'"' | b'\''))?;
    value.split(|byte| byte == quote).next()
}

fn position(bytes: &[u8], wanted: &[u8]) -> Option<usize> {
    bytes.windows(wanted.len()).position(|window| window == wanted)
}

/// Without a copy: most files are so, and some are large.
fn from_utf_8(bytes: Vec<u8>, mark: usize) -> io::Result<String> {
    let mut text = String::from_utf8(bytes).map_err(|error| {
        let good = &error.as_bytes()[..error.utf8_error().valid_up_to()];
        let line = 1 + good.iter().filter(|byte| **byte == b'\n').count();
        let in_line = good.rsplit(|byte| *byte == b'\n').next().unwrap_or_default();
        let column = 1 + String::from_utf8_lossy(in_line).chars().count();
        let hint = "save it as UTF-8, or name its encoding in an XML declaration";
        unusable(format!("line {line}, column {column}: this is not UTF-8 ({hint})"))
    })?;
    text.drain(..mark);
    Ok(text)
}

fn decode_from(encoding: &'static Encoding, bytes: &[u8]) -> io::Result<String> {
    match encoding.decode_without_bom_handling_and_without_replacement(bytes) {
        Some(text) => Ok(text.into_owned()),
        None => {
            Err(unusable(format!("the content does not match its declared encoding {}", encoding.name())))
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn declared_as(label: &str, value: &str) -> String {
        format!("<?xml version='1.0' encoding='{label}'?>\n<cib note='{value}'/>")
    }

    #[test]
    fn declared_encodings() {
        for (label, value) in [
            ("ISO-8859-1", "München"),
            ("iso-8859-15", "5 €"),
            ("windows-1252", "“x”"),
            ("windows-1251", "узел"),
            ("GB2312", "集群"),
            ("Shift_JIS", "クラスタ"),
            ("UTF-8", "узел"),
        ] {
            let text = declared_as(label, value);
            let (bytes, _, lossy) = Encoding::for_label(label.as_bytes()).unwrap().encode(&text);
            assert!(!lossy);
            for before in ["", "\n", " \n<!-- saved --> \n"] {
                let bytes = [before.as_bytes(), &bytes].concat();
                assert_eq!(decode(bytes).unwrap(), format!("{before}{text}"), "{label}");
            }
        }
    }

    #[test]
    fn what_does_not_fit_is_told() {
        let told = |bytes: &[u8]| decode(bytes.to_vec()).unwrap_err().to_string();
        assert!(
            told(b"<cib>\n<a b='\xfc'/>")
                .starts_with("line 2, column 7: this is not UTF-8 (save it as UTF-8")
        );
        assert!(told(declared_as("cp850", "").as_bytes()).contains("unsupported encoding cp850"));
        assert!(
            told(&[declared_as("GB2312", "").as_bytes(), b"\xff"].concat())
                .contains("does not match its declared encoding GBK")
        );
        assert!(told(&[0xFF, 0xFE, 0, 0, b'<', 0, 0, 0]).contains("UTF-32"));
    }

    #[test]
    fn comments_may_have_any_bytes() {
        let text = decode_with_comments(b"totem {\n  # f\xfcr uns\n  version: 2\n}\n".to_vec()).unwrap();
        assert!(text.contains("\n  version: 2\n"), "{text}");
        assert!(decode_with_comments(b"cluster_name: f\xfcr\n".to_vec()).is_err());
        assert_eq!(decode_with_comments(b"# old\rversion: 2\r".to_vec()).unwrap(), "# old\nversion: 2\n");
    }

    proptest! {
        #[test]
        fn marked_text_is_read_back(text in "[ -~äж集\n]{0,40}", wide in any::<bool>(), marked in any::<bool>()) {
            let text = format!("<{text}");
            let units = marked.then_some(0xFEFF).into_iter().chain(text.encode_utf16());
            let bytes: Vec<u8> = match (wide, marked) {
                (true, _) => units.flat_map(u16::to_be_bytes).collect(),
                (false, true) => units.flat_map(u16::to_le_bytes).collect(),
                (false, false) => text.clone().into_bytes(),
            };
            prop_assert_eq!(decode(bytes).unwrap(), text);
        }

        #[test]
        fn no_bytes_make_it_panic(bytes in proptest::collection::vec(any::<u8>(), 0..60)) {
            let _ = (decode(bytes.clone()), decode_with_comments(bytes));
        }
    }
}
