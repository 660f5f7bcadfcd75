//! Digests of XML (rule 5c.8): lower-case MD5 of a textual form. They recognise equal documents and files
//! that were touched; they are no protection against anybody.

use md5::{Digest, Md5};
use xml::{Document, NodeId};

/// Attributes that may differ between equal documents.
pub const NOT_COMPARED: [&str; 5] =
    ["crm-debug-origin", "cib-last-written", "update-origin", "update-client", "update-user"];

/// Digest of a text.
pub fn md5(text: &str) -> String {
    hexadecimal(Md5::new_with_prefix(text).finalize().as_slice())
}

/// "Version 1", of the file on disk and its `.sig` file, of `cibadmin -5` and of agents' parameters: the
/// compact form after one blank and before a newline.
pub fn on_disk(document: &Document) -> String {
    on_disk_element(document, document.root())
}

/// [`on_disk`] of one subtree.
pub fn on_disk_element(document: &Document, id: NodeId) -> String {
    let mut text = String::from(" ");
    document.write_compact(id, &mut text);
    text.push('\n');
    md5(&text)
}

/// "Version 2", of `cibadmin -6` and of patch sets: the compact form without attributes that only tell who changed
/// what when.
pub fn versioned(document: &Document) -> String {
    md5(&document.to_string_without(&NOT_COMPARED))
}

/// Tells apart the replicas of one cluster, whose members compare them again and again: of the same elements and attributes
/// as [`versioned`], without making a text. Equal on every machine.
pub fn of_replica(document: &Document) -> String {
    let words = |name: &str| {
        let mut all = Vec::new();
        for_each_word(name.as_bytes(), |word| all.push(word));
        all
    };
    let names =
        Vec::from_iter(document.name_table().map(|it| (!NOT_COMPARED.contains(&it)).then(|| words(it))));
    format!("{:016x}", mix_element(0, document, document.root(), &names))
}

/// `names`: the words of each name in the document's table, if it is compared.
fn mix_element(mut state: u64, document: &Document, id: NodeId, names: &[Option<Vec<u64>>]) -> u64 {
    for_each_word(document.name(id).as_bytes(), |word| state = mix(state, word));
    for (name, value) in document.raw_attributes(id) {
        let Some(name) = &names[name] else { continue };
        state = name.iter().copied().fold(state, mix);
        for_each_word(value, |word| state = mix(state, word));
    }
    state = document.children(id).fold(state, |state, child| mix_element(state, document, child, names));
    // where it ends
    mix(state, u64::MAX)
}

/// The length, and then eight bytes at a time, padded with zeros. Overlapping reads spare a loop over the last bytes.
#[inline]
fn for_each_word(text: &[u8], mut take: impl FnMut(u64)) {
    take(text.len() as u64);
    let mut rest = text;
    while let Some((chunk, after)) = rest.split_first_chunk() {
        take(u64::from_le_bytes(*chunk));
        rest = after;
    }
    let half = |bytes: &[u8; 4]| u64::from(u32::from_le_bytes(*bytes));
    let byte = |at: usize| u64::from(rest[at]) << (8 * at);
    if let Some((first, last)) = rest.first_chunk().zip(rest.last_chunk()) {
        take(half(first) | (half(last) << (8 * (rest.len() - 4))));
    } else if !rest.is_empty() {
        take(byte(0) | byte(rest.len() / 2) | byte(rest.len() - 1));
    }
}

#[inline]
fn mix(state: u64, word: u64) -> u64 {
    let product = u128::from(state ^ word ^ 0x9e37_79b9_7f4a_7c15) * 0xa076_1d64_78bd_642f;
    (product as u64) ^ ((product >> 64) as u64)
}

/// Digest of an agent's parameters, which come sorted by name (rule 3.15.1). Histories keep it and plans compare it, so there is
/// one form of it: another one would restart every resource.
pub fn parameters<'a>(sorted: impl IntoIterator<Item = (&'a str, &'a str)>) -> String {
    let mut text = String::from(" <parameters");
    for (name, value) in sorted {
        text.push(' ');
        text.push_str(name);
        text.push_str("=\"");
        xml::write_attribute(value, &mut text);
        text.push('"');
    }
    text.push_str("/>\n");
    md5(&text)
}

fn hexadecimal(bytes: &[u8]) -> String {
    const DIGITS: &[u8; 16] = b"0123456789abcdef";
    let digit = |value: u8| char::from(DIGITS[usize::from(value)]);
    bytes.iter().flat_map(|byte| [digit(byte >> 4), digit(byte & 15)]).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Document {
        Document::parse(text).expect("sample")
    }

    #[test]
    fn forms() {
        assert_eq!(md5(""), "d41d8cd98f00b204e9800998ecf8427e");
        let document = parse("<cib epoch='1'/>");
        assert_eq!(on_disk(&document), md5(" <cib epoch=\"1\"/>\n"));
        assert_eq!(versioned(&document), md5("<cib epoch=\"1\"/>"));
    }

    #[test]
    fn replicas_differ_in_any_element_and_value() {
        let of = |text: &str| of_replica(&parse(text));
        let texts = [
            "<cib a='1'/>",
            "<cib a='2'/>",
            "<cib b='1'/>",
            "<cib a='1' b='1'/>",
            "<cib a='1'><b/></cib>",
            "<cib a='1'><b><c/></b></cib>",
            "<cib a='1'><b/><c/></cib>",
            "<cib a='12345678'/>",
            "<cib a='123456781'/>",
        ];
        let all: std::collections::BTreeSet<String> = texts.iter().map(|text| of(text)).collect();
        assert_eq!(all.len(), texts.len());
        assert_eq!(of("<cib a='1' update-user='x'> <!-- y --> </cib>"), of(texts[0]));
        // members of one cluster may run on different machines
        assert_eq!(of(texts[0]), "8dc2d1c151265bcf");
    }

    #[test]
    fn words_of_any_length_are_padded_with_zeros() {
        for length in 0..20 {
            let (mut text, mut bytes) = (Vec::from_iter(200..200 + length), Vec::new());
            for_each_word(&text, |word| bytes.extend(word.to_le_bytes()));
            text.resize(text.len().next_multiple_of(8), 0);
            assert_eq!(bytes.split_at(8), (&u64::from(length).to_le_bytes()[..], &text[..]));
        }
    }

    #[test]
    fn parameters_are_digested_as_an_element() {
        assert_eq!(parameters([]), md5(" <parameters/>\n"));
        assert_eq!(parameters([("a", "1"), ("b", "<\t")]), md5(" <parameters a=\"1\" b=\"&lt;&#9;\"/>\n"));
    }

    #[test]
    fn who_changed_it_does_not_count() {
        let a = parse("<cib epoch='1' update-user='root'><status><x crm-debug-origin='me'/></status></cib>");
        let b = parse("<cib epoch='1'><status> <x/> </status></cib>");
        assert_eq!(versioned(&a), versioned(&b));
        assert_ne!(on_disk(&a), on_disk(&b));
    }
}
