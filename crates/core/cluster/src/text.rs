//! Writing small pieces of XML text for CIB changes, and what else has a fixed text form.

use std::borrow::Cow;
use std::fmt::{self, Display, Write};

/// Writes elements as text; closes what it opened by itself at the end.
#[derive(Clone, Debug, Default)]
pub struct Fragment {
    text: String,
    open: Vec<&'static str>,
    in_tag: bool,
}

impl Fragment {
    /// An empty text.
    #[must_use]
    pub fn new() -> Fragment {
        Fragment { text: String::with_capacity(256), ..Fragment::default() }
    }

    /// Begins an element.
    pub fn open(&mut self, tag: &'static str) -> &mut Fragment {
        self.end_tag();
        self.text.push('<');
        self.text.push_str(tag);
        self.open.push(tag);
        self.in_tag = true;
        self
    }

    /// Adds an attribute to the element just begun.
    pub fn attribute(&mut self, name: &str, value: impl Display) -> &mut Fragment {
        debug_assert!(self.in_tag, "attribute {name} outside of a start tag");
        self.text.push(' ');
        self.text.push_str(name);
        self.text.push_str("=\"");
        // writing to a text does not fail
        let _ = write!(AttributeValue(&mut self.text), "{value}");
        self.text.push('"');
        self
    }

    /// Ends the innermost open element.
    pub fn close(&mut self) -> &mut Fragment {
        if let Some(tag) = self.open.pop() {
            if self.in_tag {
                self.text.push_str("/>");
                self.in_tag = false;
            } else {
                self.text.push_str("</");
                self.text.push_str(tag);
                self.text.push('>');
            }
        }
        self
    }

    /// The whole text, everything closed.
    #[must_use]
    pub fn finish(mut self) -> String {
        while !self.open.is_empty() {
            self.close();
        }
        self.text
    }

    fn end_tag(&mut self) {
        if self.in_tag {
            self.text.push('>');
            self.in_tag = false;
        }
    }
}

/// Escapes what is written to it.
struct AttributeValue<'a>(&'a mut String);

impl Write for AttributeValue<'_> {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        xml::write_attribute(&printable(text), self.0);
        Ok(())
    }
}

/// A value without the characters that XML cannot hold: agents may print anything.
#[must_use]
pub fn printable<'a>(value: impl Into<Cow<'a, str>>) -> Cow<'a, str> {
    let value = value.into();
    let is_no_xml = |character| !xml::is_xml_char(character);
    let is_plain = value.bytes().fold(true, |plain, byte| plain & (0x20..0x80).contains(&byte));
    if is_plain { value } else { Cow::Owned(value.replace(is_no_xml, "?")) }
}

/// An id made from any text: characters not allowed in XML ids become dots (rule 4.26.2).
#[must_use]
pub fn as_id(text: &str) -> String {
    let allowed = |character: char| character.is_alphanumeric() || matches!(character, '_' | '-' | '.');
    text.chars().map(|character| if allowed(character) { character } else { '.' }).collect()
}

/// Serialises maps whose keys are not strings as lists of pairs.
pub mod pairs {
    use std::collections::BTreeMap;

    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    pub fn serialize<K: Serialize, V: Serialize, S: Serializer>(
        map: &BTreeMap<K, V>,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(map)
    }

    pub fn deserialize<'de, K, V, D>(deserializer: D) -> Result<BTreeMap<K, V>, D::Error>
    where
        K: Deserialize<'de> + Ord,
        V: Deserialize<'de>,
        D: Deserializer<'de>,
    {
        Ok(Vec::<(K, V)>::deserialize(deserializer)?.into_iter().collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fragments_are_closed_and_escaped() {
        let mut fragment = Fragment::new();
        fragment.open("a").attribute("x", "<\"&\u{1}").open("b").close().open("c").attribute("y", 1);
        assert_eq!(fragment.finish(), "<a x=\"&lt;&quot;&amp;?\"><b/><c y=\"1\"/></a>");
    }

    #[test]
    fn ids_have_only_allowed_characters() {
        assert_eq!(as_id("status-1-fail-count-web#monitor_1000"), "status-1-fail-count-web.monitor_1000");
    }
}
