//! Links of a cluster that is there (rule 6.7).

use super::setup::{check_link_options, link_block, link_option};
use super::{Item, MAX_LINKS, Section, check_value};
use crate::Pair;

impl Section {
    pub(super) fn nodes_mut(&mut self) -> impl Iterator<Item = &mut Section> {
        let lists = self.items.iter_mut().filter_map(|item| item.as_section("nodelist"));
        lists.flat_map(|list| list.items.iter_mut()).filter_map(|item| item.as_section("node"))
    }

    /// The node of this name. One that is known only by its first address gets that as its name (rule 6.1.2).
    pub(super) fn node_mut(&mut self, name: &str) -> Result<&mut Section, String> {
        self.require_node_list()?;
        let found = self.nodes_mut().find(|node| node.member().name == name);
        let node = found.ok_or_else(|| format!("there is no node '{name}' in the cluster"))?;
        node.set("name", name);
        Ok(node)
    }

    /// Numbers of the links that are in use.
    pub fn links(&self) -> Vec<usize> {
        let lists = self.sections().filter(|section| section.name == "nodelist");
        let nodes: Vec<&Section> = lists.flat_map(Section::sections).collect();
        let is_used = |link: &usize| nodes.iter().any(|node| node.get(&address_of(*link)).is_some());
        (0..MAX_LINKS).filter(is_used).collect()
    }

    fn must_be_knet(&self) -> Result<(), String> {
        match self.section("totem").and_then(|totem| totem.get("transport")).unwrap_or("knet") {
            "knet" => Ok(()),
            other => {
                Err(format!("links cannot be added or removed with transport '{other}', only with 'knet'"))
            }
        }
    }

    /// Adds a link with an address for every node; gives its number.
    pub fn add_link(&mut self, addresses: &[Pair], options: &[Pair]) -> Result<usize, String> {
        self.must_be_knet()?;
        let members = self.members();
        let wanted = options.iter().find(|(name, _)| name == "linknumber").map(|(_, value)| value.as_str());
        let used = self.links();
        let free = (0..MAX_LINKS).find(|link| match wanted {
            Some(wanted) => link.to_string() == wanted && !used.contains(link),
            None => !used.contains(link),
        });
        let link = free.ok_or_else(|| match wanted {
            Some(wanted) => format!("link '{wanted}' is in use, or not a number from 0 to {}", MAX_LINKS - 1),
            None => format!("the maximum of {MAX_LINKS} links is reached"),
        })?;
        for member in &members {
            if !addresses.iter().any(|(name, _)| *name == member.name) {
                return Err(format!("node '{}' needs an address on the new link", member.name));
            }
        }
        check_link_options(options)?;
        self.set_addresses(link, addresses)?;
        if let Some(block) = link_block(link, options) {
            self.section_mut("totem").items.push(Item::Section(block));
        }
        Ok(link)
    }

    /// Changes addresses and options of a link; an empty value removes an option.
    pub fn update_link(&mut self, link: usize, addresses: &[Pair], options: &[Pair]) -> Result<(), String> {
        if !self.links().contains(&link) {
            return Err(format!("there is no link '{link}'"));
        }
        if options.iter().any(|(name, _)| name == "linknumber") {
            return Err("the number of a link cannot be changed".to_owned());
        }
        check_link_options(options)?;
        self.set_addresses(link, addresses)?;
        let mut all = self.link_options(link);
        all.retain(|(old, _)| options.iter().all(|(name, _)| link_option(name) != old));
        all.extend_from_slice(options);
        self.remove_link_options(link);
        self.section_mut("totem").items.extend(link_block(link, &all).map(Item::Section));
        Ok(())
    }

    /// The options of a link, by their names in the file.
    pub fn link_options(&self, link: usize) -> Vec<Pair> {
        let blocks = self.section("totem").into_iter().flat_map(Section::sections);
        let settings = blocks.filter(|block| block.is_link(link)).flat_map(Section::settings);
        settings
            .filter(|(name, _)| *name != "linknumber")
            .map(|(name, value)| (name.to_owned(), value.to_owned()))
            .collect()
    }

    fn is_link(&self, link: usize) -> bool {
        self.name == "interface" && self.get("linknumber").unwrap_or("0") == link.to_string()
    }

    pub fn remove_link_options(&mut self, link: usize) {
        self.section_mut("totem")
            .items
            .retain(|item| !matches!(item, Item::Section(block) if block.is_link(link)));
    }

    fn set_addresses(&mut self, link: usize, addresses: &[Pair]) -> Result<(), String> {
        for (name, _) in addresses {
            self.node_mut(name)?.set(&address_of(link), "");
        }
        for (name, address) in addresses {
            check_value(address)?;
            if let Some(other) = self.members().iter().find(|member| member.addresses.contains(address)) {
                return Err(format!("address '{address}' is already used by node '{}'", other.name));
            }
            self.node_mut(name)?.set_first(&address_of(link), address);
        }
        Ok(())
    }

    /// Removes a link; one must stay.
    pub fn remove_link(&mut self, link: usize) -> Result<(), String> {
        self.must_be_knet()?;
        match self.links().as_slice() {
            [last] if *last == link => return Err("the last link cannot be removed".to_owned()),
            links if !links.contains(&link) => return Err(format!("there is no link '{link}'")),
            _ => {}
        }
        self.nodes_mut().for_each(|node| node.set(&address_of(link), ""));
        self.remove_link_options(link);
        Ok(())
    }

    /// Addresses stand before the name of a node.
    fn set_first(&mut self, name: &str, value: &str) {
        let is_name = |item: &Item| matches!(item, Item::Setting { name, .. } if name == "name");
        let at = self.items.iter().position(is_name).unwrap_or(0);
        self.items.insert(at, Item::Setting { name: name.to_owned(), value: value.to_owned() });
    }
}

impl Item {
    fn as_section(&mut self, name: &str) -> Option<&mut Section> {
        match self {
            Item::Section(section) if section.name == name => Some(section),
            _ => None,
        }
    }
}

fn address_of(link: usize) -> String {
    format!("ring{link}_addr")
}
