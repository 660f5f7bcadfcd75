//! Keeps secrets out of reports, console pages and the history.
//!
//! A secret is the value of a parameter whose name sounds secret or is private, or the password in a URL. In a document,
//! only values and free text are masked, never ids or other structure.

mod names;

use std::borrow::Cow;
use std::collections::BTreeSet;

pub use api::{MASKED, STASHED, is_masked, mask_urls, sounds_secret, stands_for};
use xml::{Document, Element, NodeKind};

use crate::pattern::Pattern;

/// Shown in place of a secret in the history.
pub(crate) const SECRET: &str = "(secret)";

/// A single quote inside a shell word in single quotes.
const QUOTE: &str = r#"'"'"'"#;

/// Words that introduce a value on a command line when another word names its parameter.
const VALUE_OPTIONS: [&str; 4] = ["-v", "--parameter-value", "--value", "value"];

/// Attributes that may hold any text.
const FREE_TEXT: [&str; 5] = ["value", "description", "exit-reason", "options", "run-command"];

/// Masks documents and texts.
#[derive(Clone, Default)]
pub struct Mask {
    /// Names beside those that [`sounds_secret`] knows.
    patterns: Vec<Pattern>,
    /// Names that an agent marks private. They count for all agents, since sets of parameters can be shared.
    private: BTreeSet<String>,
    values: api::SecretValues,
}

impl Mask {
    /// The usual names and those of the patterns given.
    ///
    /// # Errors
    /// A pattern is no regular expression.
    pub fn new<'p>(patterns: impl Iterator<Item = &'p str>) -> Result<Mask, String> {
        let mut mask = Mask::default();
        for pattern in patterns {
            mask.patterns
                .push(Pattern::expression(&format!("^({pattern})$")).map_err(|error| error.to_string())?);
        }
        Ok(mask)
    }

    /// Adds the names of private parameters.
    pub fn add_private(&mut self, names: impl IntoIterator<Item = String>) {
        self.private.extend(names.into_iter().filter(|name| !name.is_empty() && !sounds_secret(name)));
    }

    /// Adds the private parameters that a CIB's status records. That needs no agent on this host.
    pub fn add_recorded_private(&mut self, document: &Document) {
        let lists = elements(document).filter_map(|it| it.attr("op-secure-params"));
        for list in lists.collect::<BTreeSet<_>>() {
            // these are recorded for an agent that marks nothing, and a user name is not a secret
            if !list.split_whitespace().all(|name| ["user", "passwd", "password"].contains(&name)) {
                self.add_private(list.split_whitespace().map(str::to_owned));
            }
        }
    }

    /// Whether a text contains the name of a private parameter.
    pub fn mentions_private(&self, text: &str) -> bool {
        self.private.iter().any(|name| text.contains(name))
    }

    /// The private names as patterns for [`Mask::new`].
    pub fn private_patterns(&self) -> Vec<String> {
        let pattern = |name: &String| name.to_lowercase().replace(|c: char| !c.is_ascii_alphanumeric(), ".");
        self.private.iter().map(pattern).collect()
    }

    /// The text for a changed setting of the object `id`, without its values. `None` unless the setting is a secret.
    pub fn changed_secret(&self, id: &str, setting: Option<&str>) -> Option<String> {
        setting.filter(|name| self.is_secret(name)).map(|name| format!("{id}: {name} changed"))
    }

    /// Whether values of this name are masked.
    pub fn is_secret(&self, name: &str) -> bool {
        let matches = |pattern: &Pattern| pattern.matches(name) || pattern.matches(&name.to_lowercase());
        sounds_secret(name) || self.private.contains(name) || self.patterns.iter().any(matches)
    }

    /// An older CIB still has the value of a parameter that was stashed later, whatever its name.
    fn hides(&self, name: &str, value: &str) -> bool {
        self.is_secret(name) || self.values.contains(name, value)
    }

    /// A parameter's value as it may be shown.
    pub fn value<'v>(&self, name: &str, value: &'v str) -> Cow<'v, str> {
        let is_secret = !["", STASHED].contains(&value) && self.hides(name, value);
        match name {
            _ if is_secret => Cow::Borrowed(MASKED),
            crate::maintenance::REASON => Cow::Owned(self.text(value)),
            _ => mask_urls(value),
        }
    }

    /// Adds a secret that later texts may quote.
    pub fn add_value(&mut self, name: &str, value: &str) {
        self.values.add(name, value);
    }

    /// Adds the secrets in a parameter, if it has any.
    pub fn add_parameter(&mut self, name: &str, value: &str) {
        if self.is_secret(name) {
            self.values.add(name, value);
        }
        self.values.add_urls(value);
    }

    /// Adds a secret that a command line may have, as an argument or in XML.
    pub fn add_argument(&mut self, name: &str, value: &str) {
        for form in [value, &xml::escape_attribute(value)] {
            for word in VALUE_OPTIONS.into_iter().chain([name]) {
                self.values.add(word, form);
                self.values.add(word, &form.replace('\'', QUOTE));
            }
        }
    }

    /// Takes the words of a text that is shown unmasked as ordinary: see [`api::SecretValues`].
    pub fn allow(&mut self, text: &str) {
        self.values.allow(text);
    }

    /// Takes the ids, names and harmless values of a document as ordinary words.
    pub fn allow_document(&mut self, document: &Document) {
        if self.values.is_empty() {
            return;
        }
        let mut words = BTreeSet::new();
        for element in elements(document) {
            words.insert(element.name());
            for (attribute, value) in element.attributes() {
                words.insert(attribute);
                match parameter(element, attribute) {
                    Some(name) if self.hides(name, value) => {}
                    Some(_) if is_option(element) && !value.contains([' ', ':']) => words.extend([value]),
                    Some(name) => self.values.allow_parameter(name, value),
                    None if FREE_TEXT.contains(&attribute) || sounds_secret(attribute) => {}
                    None => words.extend(Some(value).filter(|it| mask_urls(it) == *it)),
                }
            }
        }
        self.allow(&Vec::from_iter(words).join("\n"));
    }

    /// Learns the secrets and the ordinary words of a document, for later texts.
    pub fn learn(&mut self, document: &Document) {
        self.add_recorded_private(document);
        for element in elements(document) {
            for (attribute, value) in element.attributes() {
                match parameter(element, attribute) {
                    Some(name) => self.add_parameter(name, value),
                    None => self.values.add_urls(value),
                }
            }
        }
        self.allow_document(document);
    }

    /// Learns a document and masks its secrets, in a way that [`crate::unmask`] can reverse.
    pub fn configuration(&mut self, document: &mut Document) {
        self.learn(document);
        self.replace(document, false);
    }

    /// Like [`Mask::configuration`], and masks free text too: exit reasons, comments, and values that quote a secret.
    pub fn export(&mut self, document: &mut Document) {
        self.learn(document);
        self.replace(document, true);
        let texts = document.subtree(document.root()).filter(|it| document.kind(*it) != NodeKind::Element);
        for node in Vec::from_iter(texts) {
            let text = self.text(&document.text(node));
            document.set_text(node, &text);
        }
    }

    fn replace(&self, document: &mut Document, in_free_text: bool) {
        let mut changes = Vec::new();
        for element in elements(document) {
            for (attribute, value) in element.attributes() {
                let name = parameter(element, attribute);
                let is_text = name.map_or(FREE_TEXT.contains(&attribute), |name| !name.starts_with('#'));
                let mut masked = name.map_or_else(|| mask_urls(value), |name| self.value(name, value));
                if in_free_text && is_text {
                    masked = Cow::Owned(self.text(&masked));
                }
                if masked != value {
                    changes.push((element.id(), attribute.to_owned(), masked.into_owned()));
                }
            }
        }
        changes.iter().for_each(|(element, name, value)| document.set_attribute(*element, name, value));
    }

    /// Masks known secrets and the passwords in URLs.
    pub fn known_values(&self, text: &str) -> String {
        self.values.mask(&mask_urls(text))
    }

    /// Like [`Mask::known_values`], and masks any value that follows a secret name.
    pub fn text(&self, text: &str) -> String {
        self.named_values(&self.known_values(text))
    }

    /// Masks any value that follows a secret name.
    pub fn named_values(&self, text: &str) -> String {
        text.split_inclusive('\n').map(|line| self.line(line)).collect()
    }
}

/// The agents in a document whose metadata can mark parameters private, as `class:provider:type`.
pub fn agents(document: &Document) -> BTreeSet<String> {
    let resources = elements(document).filter(|it| ["primitive", "template"].contains(&it.name()));
    resources.filter_map(agent_of).filter(|it| it.starts_with("ocf:") || it.starts_with("stonith:")).collect()
}

/// `class:provider:type` of a primitive or template.
pub fn agent_of(element: Element<'_>) -> Option<String> {
    let parts = [Some(element.attr("class")?), element.attr("provider"), element.attr("type")];
    Some(parts.into_iter().flatten().collect::<Vec<_>>().join(":"))
}

fn elements(document: &Document) -> impl Iterator<Item = Element<'_>> {
    document.root_element().descendants()
}

/// The name of the parameter whose value an attribute is.
fn parameter<'d>(element: Element<'d>, attribute: &'d str) -> Option<&'d str> {
    match (element.name(), attribute) {
        ("nvpair", "value") => element.attr("name"),
        // the parameters of a recorded operation
        ("parameters" | "attributes", _) => Some(attribute),
        _ => None,
    }
}

/// Whether a value is for the cluster, and not for an agent.
fn is_option(element: Element<'_>) -> bool {
    let sets = ["meta_attributes", "cluster_property_set", "utilization"];
    element.parent().is_some_and(|set| sets.contains(&set.name()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_and_values_are_masked() {
        let mut mask = Mask::new(["pin"].into_iter()).unwrap();
        let text = "<cib><nvpair id='a' name='passwd' value='s3cr3t'/><nvpair id='b' name='ip' value='10.0.0.1'/>\
                    <parameters PIN='1234'/><nvpair id='c' name='password' value='lrm://'/></cib>";
        let mut document = xml::Document::parse(text).unwrap();
        mask.configuration(&mut document);
        assert_eq!(
            document.to_string(),
            "<cib><nvpair id=\"a\" name=\"passwd\" value=\"******\"/><nvpair id=\"b\" name=\"ip\" value=\"10.0.0.1\"/>\
             <parameters PIN=\"******\"/><nvpair id=\"c\" name=\"password\" value=\"lrm://\"/></cib>"
        );
        assert_eq!(mask.text("ran with passwd=abc, ip=1\n"), "ran with passwd=******, ip=1\n");
        assert_eq!(mask.text("agent said: s3cr3t is wrong\n"), "agent said: ****** is wrong\n");
        assert_eq!(mask.text("client_secret: \"a b\" next\n"), "client_secret: ****** next\n");
        assert_eq!(mask.text("nothing here: token: 3000\n"), "nothing here: token: 3000\n");
        assert_eq!(mask.text(r#"pcs 'pin=a '"'"'b' x=1"#), "pcs 'pin=******' x=1");
        assert_eq!(mask.text("get https://token:abc@host/x"), "get https://token:******@host/x");
    }

    #[test]
    fn an_export_keeps_its_structure() {
        // `@@` marks a secret
        let text = r#"<cib><!-- use @@ --><primitive id="postgres" type="pgsql" description="with @@">
            <nvpair id="a" name="passwd" value="postgres"/><nvpair id="b" name="user" value="postgres"/>
            <nvpair id="c" name="type" value="@@"/><nvpair id="d" name="command" value="login -p@@"/>
            <nvpair id="e" name="url" value="pg://postgres:@@@db/postgres"/></primitive>
            <lrm_rsc_op op-secure-params=" passwd user " exit-reason="postgres rejects @@"/>
            <lrm_rsc_op op-secure-params=" type "/></cib>"#;
        let mut document = Document::parse(&text.replace("@@", "s3cr3t")).unwrap();
        Mask::default().export(&mut document);
        let expected = text.replace("@@", MASKED).replacen(r#"value="postgres""#, r#"value="******""#, 1);
        assert_eq!(document.to_pretty(), Document::parse(&expected).unwrap().to_pretty());
    }
}
