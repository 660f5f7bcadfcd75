//! `corosync.conf` as a tree that keeps its order and comments, and what setting up a cluster writes there
//! (rules 5d.8.2 and 6.4).

mod links;
mod setup;
mod syntax;
mod unnamed;

pub use setup::{Crypto, Setup, Transport};
pub use syntax::{parse, set_in_text};

use std::fmt::{self, Display, Write};

/// The file, or one of its sections.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Section {
    pub name: String,
    pub items: Vec<Item>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Item {
    Setting {
        name: String,
        value: String,
    },
    Section(Section),
    Comment(String),
    /// A node that the file leaves unnamed or does not list. It is never written: see [`Section::identify`].
    Identified(Member),
}

/// A member as the node list has it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Member {
    pub name: String,
    pub id: u32,
    /// One for each link, in their order.
    pub addresses: Vec<String>,
}

/// Most links that Corosync takes.
pub const MAX_LINKS: usize = 8;

/// Refuses an empty value, and one that would end a line or a section of the file.
pub fn check_value(value: &str) -> Result<(), String> {
    match value.is_empty() || setup::has_break(value) {
        true => Err(format!("{value:?} must not be empty or contain braces or line breaks")),
        false => Ok(()),
    }
}

impl Section {
    pub fn named(name: &str) -> Section {
        Section { name: name.to_owned(), items: Vec::new() }
    }

    pub fn settings(&self) -> impl Iterator<Item = (&str, &str)> {
        self.items.iter().filter_map(|item| match item {
            Item::Setting { name, value } => Some((name.as_str(), value.as_str())),
            _ => None,
        })
    }

    pub fn sections(&self) -> impl Iterator<Item = &Section> {
        self.items.iter().filter_map(|item| match item {
            Item::Section(section) => Some(section),
            _ => None,
        })
    }

    /// Of several settings or sections of one name the last counts.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.settings().filter(|(known, _)| *known == name).last().map(|(_, value)| value)
    }

    /// All values at a path such as `nodelist.node.name`, in the order of the file.
    pub fn values(&self, path: &str) -> Vec<&str> {
        let found = self.items.iter().filter_map(|item| match item {
            Item::Setting { name, value } if name == path => Some(vec![value.as_str()]),
            Item::Section(section) => {
                Some(section.values(path.strip_prefix(&section.name)?.strip_prefix('.')?))
            }
            _ => None,
        });
        found.flatten().collect()
    }

    pub fn section(&self, name: &str) -> Option<&Section> {
        self.sections().filter(|section| section.name == name).last()
    }

    /// The section of this name, made at the end if it is not there.
    pub fn section_mut(&mut self, name: &str) -> &mut Section {
        let is_it = |item: &Item| matches!(item, Item::Section(section) if section.name == name);
        let at = self.items.iter().rposition(is_it).unwrap_or_else(|| {
            self.items.push(Item::Section(Section::named(name)));
            self.items.len() - 1
        });
        match &mut self.items[at] {
            Item::Section(section) => section,
            _ => unreachable!("it is a section, as was just looked up"),
        }
    }

    /// Sets a value, or removes it if it is empty. A new one goes behind the other settings, before the sections.
    pub fn set(&mut self, name: &str, value: &str) {
        let is_it = |item: &Item| matches!(item, Item::Setting { name: known, .. } if known == name);
        let at = self.items.iter().position(is_it);
        self.items.retain(|item| !is_it(item));
        if value.is_empty() {
            return;
        }
        let is_section = |item: &Item| matches!(item, Item::Section(_));
        let end = self.items.iter().position(is_section).unwrap_or(self.items.len());
        let item = Item::Setting { name: name.to_owned(), value: value.to_owned() };
        self.items.insert(at.unwrap_or(end).min(self.items.len()), item);
    }

    pub fn cluster_name(&self) -> Option<&str> {
        self.section("totem")?.get("cluster_name")
    }

    pub fn cluster_uuid(&self) -> Option<&str> {
        self.section("totem")?.get("cluster_uuid")
    }

    pub fn quorum_device(&self) -> Option<&Section> {
        self.section("quorum")?.section("device")
    }

    /// Removes all sections of this name.
    pub fn remove_section(&mut self, name: &str) {
        self.items.retain(|item| !matches!(item, Item::Section(section) if section.name == name));
    }

    /// The members in the order of the file. One without a name is called by its first address, unless it
    /// was [identified](Section::identify).
    pub fn members(&self) -> Vec<Member> {
        match self.has_node_list() {
            true => self.nodes().map(Section::member).collect(),
            false => self.identified().cloned().collect(),
        }
    }

    fn nodes(&self) -> impl Iterator<Item = &Section> {
        let lists = self.sections().filter(|section| section.name == "nodelist");
        lists.flat_map(Section::sections).filter(|section| section.name == "node")
    }

    /// Of a section `node`.
    fn member(&self) -> Member {
        let addresses: Vec<String> = (0..MAX_LINKS)
            .filter_map(|link| self.get(&format!("ring{link}_addr")).map(str::to_owned))
            .collect();
        let identified = self.identified().next().map(|it| it.name.as_str());
        let name = self.get("name").or(identified).or(addresses.first().map(String::as_str));
        let id = self.get("nodeid").and_then(|id| id.parse().ok()).unwrap_or(0);
        Member { name: name.unwrap_or_default().to_owned(), id, addresses }
    }

    /// Adds a member with the lowest free id, and fits the quorum options to the new number.
    ///
    /// # Errors
    /// The name or an address is taken, or it has not as many addresses as the others.
    pub fn add_member(&mut self, name: &str, addresses: &[String]) -> Result<u32, String> {
        if self.identified().next().is_some() {
            self.require_node_list()?;
        }
        let members = self.members();
        for member in &members {
            if member.name == name {
                return Err(format!("the cluster already has a node '{name}'"));
            }
            if let Some(address) = addresses.iter().find(|address| member.addresses.contains(address)) {
                return Err(format!("address '{address}' is used by node '{}'", member.name));
            }
            if member.addresses.len() != addresses.len() {
                let (links, given) = (member.addresses.len(), addresses.len());
                return Err(format!(
                    "the cluster has {links} link(s), so node '{name}' needs {links} address(es), not {given}"
                ));
            }
        }
        let id = (1..).find(|id| members.iter().all(|member| member.id != *id)).unwrap_or(1);
        // the numbers of the links may have gaps
        let links = self.links().into_iter().chain(0..);
        let node = setup::node(&Member { name: name.to_owned(), id, addresses: addresses.to_vec() }, links);
        self.section_mut("nodelist").items.push(Item::Section(node));
        self.fit_quorum();
        Ok(id)
    }

    /// Takes a member out, and fits the quorum options. Gives whether it was there.
    pub fn remove_member(&mut self, name: &str) -> bool {
        let is_it = |node: &Section| node.name == "node" && node.member().name == name;
        let mut found = false;
        for item in &mut self.items {
            if let Item::Section(list) = item {
                if list.name == "nodelist" {
                    let before = list.items.len();
                    list.items.retain(|item| !matches!(item, Item::Section(node) if is_it(node)));
                    found |= list.items.len() < before;
                }
            }
        }
        if found {
            self.fit_quorum();
        }
        found
    }

    /// Renames a member; its addresses stay.
    ///
    /// # Errors
    /// There is no such member, or the new name is taken or cannot be written.
    pub fn rename_member(&mut self, old: &str, new: &str) -> Result<(), String> {
        check_value(new)?;
        if self.members().iter().any(|member| member.name == new) {
            return Err(format!("the cluster already has a node '{new}'"));
        }
        self.node_mut(old)?.set("name", new);
        Ok(())
    }

    /// Watchdog fencing without disks needs exactly one half of a split cluster to lose quorum (rule 6.9.1).
    pub fn needs_tie_breaker(&self) -> bool {
        let has_one = self.section("quorum").and_then(|quorum| quorum.get("auto_tie_breaker")) == Some("1");
        self.size().is_multiple_of(2) && !has_one && self.quorum_device().is_none()
    }

    pub fn set_tie_breaker(&mut self) {
        self.section_mut("quorum").set("auto_tie_breaker", "1");
        self.fit_quorum();
    }

    /// The rule of two votes belongs to exactly two nodes without a tie-breaker or a device (rule 6.4.1).
    pub fn fit_quorum(&mut self) {
        let is_pair = self.size() == 2;
        let quorum = self.section_mut("quorum");
        let breaks_ties = quorum.get("auto_tie_breaker") == Some("1") || quorum.section("device").is_some();
        quorum.set("two_node", if is_pair && !breaks_ties { "1" } else { "" });
    }
}

impl Display for Section {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_items(f, &self.items, 0)
    }
}

fn write_items(out: &mut impl Write, items: &[Item], depth: usize) -> fmt::Result {
    let indent = "    ".repeat(depth);
    for (number, item) in items.iter().enumerate() {
        let follows = items[..number].iter().rfind(|it| !matches!(it, Item::Identified(_)));
        match item {
            Item::Setting { name, value } => {
                if matches!(follows, Some(Item::Section(_))) {
                    writeln!(out)?;
                }
                writeln!(out, "{indent}{name}: {value}")?;
            }
            Item::Identified(_) => {}
            Item::Comment(text) => writeln!(out, "{indent}{text}")?,
            Item::Section(section) => {
                if matches!(follows, Some(Item::Section(_) | Item::Setting { .. })) {
                    writeln!(out)?;
                }
                writeln!(out, "{indent}{} {{", section.name)?;
                write_items(out, &section.items, depth + 1)?;
                writeln!(out, "{indent}}}")?;
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests;
