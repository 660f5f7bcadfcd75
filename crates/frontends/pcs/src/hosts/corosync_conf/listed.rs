//! `cluster config` in its three formats (rule 5d.8.3).

use std::process::ExitCode;

use change::Pair;
use change::corosync::Section;
use client::shell_word;
use serde_json::{Map, Value, json};

use super::{is_knet, rules, settings};
use crate::words::{Options, Result};

/// `cluster config [show]`.
pub fn show(options: &Options) -> Result<ExitCode> {
    let listed = Listed::of(&crate::hosts::configuration(options)?);
    match options.output_format.as_deref() {
        Some("json") => println!("{}", listed.object()),
        Some("cmd") => {
            if listed.device.is_some() {
                eprintln!(
                    "Warning: Quorum device configuration detected but not yet supported by this command."
                );
            }
            println!("{}", listed.command().join(" \\\n"));
        }
        _ => listed.lines().iter().for_each(|line| println!("{line}")),
    }
    Ok(ExitCode::SUCCESS)
}

struct Device {
    model: String,
    generic: Vec<Pair>,
    own: Vec<Pair>,
    heuristics: Vec<Pair>,
}

/// The file as pcs sees it: settings by what they are about.
struct Listed {
    name: String,
    uuid: Option<String>,
    transport: String,
    members: Vec<change::corosync::Member>,
    /// Numbers of links, each with its options.
    links: Vec<(String, Vec<Pair>)>,
    /// Transport, compression, crypto, totem and quorum.
    options: [(&'static str, Vec<Pair>); 5],
    device: Option<Device>,
}

fn sorted(mut pairs: Vec<Pair>) -> Vec<Pair> {
    pairs.sort();
    pairs
}

impl Listed {
    fn of(whole: &Section) -> Listed {
        let (totem, quorum) = (whole.section("totem"), whole.section("quorum"));
        let among = |section, group: rules::Group| {
            let known = group.names();
            sorted(
                settings(section, "")
                    .into_iter()
                    .filter(|(name, _)| known.contains(&name.as_str()))
                    .collect(),
            )
        };
        let is_knet = is_knet(whole);
        let with = |prefix| sorted(settings(totem, prefix));
        Listed {
            name: whole.cluster_name().unwrap_or_default().to_owned(),
            uuid: whole.cluster_uuid().map(str::to_owned),
            transport: totem.and_then(|totem| totem.get("transport")).unwrap_or("knet").to_owned(),
            members: whole.members(),
            links: links(totem, is_knet),
            options: [
                ("transport", among(totem, rules::transport(is_knet))),
                ("compression", with("knet_compression_")),
                ("crypto", with("crypto_")),
                ("totem", among(totem, rules::TOTEM)),
                ("quorum", among(quorum, rules::QUORUM)),
            ],
            device: quorum.and_then(|quorum| quorum.section("device")).map(Device::of),
        }
    }

    fn lines(&self) -> Vec<String> {
        let mut lines = vec![format!("Cluster Name: {}", self.name)];
        lines.extend(self.uuid.iter().map(|uuid| format!("Cluster UUID: {uuid}")));
        lines.push(format!("Transport: {}", self.transport));
        lines.push("Nodes:".to_owned());
        for member in &self.members {
            lines.push(format!("  {}:", member.name));
            for (link, address) in member.addresses.iter().enumerate() {
                lines.push(format!("    Link {link} address: {address}"));
            }
            lines.push(format!("    nodeid: {}", member.id));
        }
        if !self.links.is_empty() {
            lines.push("Links:".to_owned());
        }
        for (number, options) in &self.links {
            lines.push(format!("  Link {number}:"));
            lines.extend(options.iter().map(|(name, value)| format!("    {name}: {value}")));
        }
        for (what, options) in self.options.iter().filter(|(_, options)| !options.is_empty()) {
            let title: String = what[..1].to_uppercase() + &what[1..];
            lines.push(format!("{title} Options:"));
            lines.extend(options.iter().map(|(name, value)| format!("  {name}: {value}")));
        }
        if let Some(device) = &self.device {
            lines.push(format!("Quorum Device: {}", device.model));
            let parts = [
                ("Options", &device.generic),
                ("Model Options", &device.own),
                ("Heuristics", &device.heuristics),
            ];
            for (title, options) in parts.into_iter().filter(|(_, options)| !options.is_empty()) {
                lines.push(format!("  {title}:"));
                lines.extend(options.iter().map(|(name, value)| format!("    {name}: {value}")));
            }
        }
        lines
    }

    /// The lines of the command that makes such a cluster.
    fn command(&self) -> Vec<String> {
        let pair = |(name, value): &Pair| shell_word(&format!("{name}={value}"));
        let mut lines = vec![format!("pcs cluster setup {}", shell_word(&self.name))];
        for member in &self.members {
            let addresses: String =
                member.addresses.iter().map(|it| format!(" {}", shell_word(&format!("addr={it}")))).collect();
            lines.push(format!("  {}{addresses}", shell_word(&member.name)));
        }
        lines.extend(["  transport".to_owned(), format!("  {}", self.transport)]);
        let [transport, below @ ..] = &self.options;
        lines.extend(transport.1.iter().map(|it| format!("      {}", pair(it))));
        for (_, options) in &self.links {
            lines.push("    link".to_owned());
            lines.extend(options.iter().map(|it| format!("      {}", pair(it))));
        }
        for (what, options) in below.iter().filter(|(_, options)| !options.is_empty()) {
            let indent = if ["totem", "quorum"].contains(what) { "  " } else { "    " };
            lines.push(format!("{indent}{what}"));
            lines.extend(options.iter().map(|it| format!("{indent}  {}", pair(it))));
        }
        lines.extend(self.uuid.is_none().then(|| "  --no-cluster-uuid".to_owned()));
        lines
    }

    fn object(&self) -> Value {
        let options = |what: &str| {
            let found = self.options.iter().find(|(known, _)| *known == what);
            found.map(|(_, pairs)| map(pairs)).unwrap_or_default()
        };
        let node = |member: &change::corosync::Member| {
            let address = |(link, address): (usize, &String)| json!({"addr": address, "link": link.to_string(), "type": kind_of(address)});
            let addresses: Vec<Value> = member.addresses.iter().enumerate().map(address).collect();
            json!({"name": member.name, "nodeid": member.id.to_string(), "addrs": addresses})
        };
        let links: Map<String, Value> = self
            .links
            .iter()
            .map(|(number, options)| (number.clone(), Value::Object(map(options))))
            .collect();
        json!({
            "cluster_name": self.name,
            "cluster_uuid": self.uuid,
            "transport": self.transport.to_uppercase(),
            "totem_options": options("totem"),
            "transport_options": options("transport"),
            "compression_options": options("compression"),
            "crypto_options": options("crypto"),
            "nodes": self.members.iter().map(node).collect::<Vec<_>>(),
            "links_options": links,
            "quorum_options": options("quorum"),
            "quorum_device": self.device.as_ref().map(|device| json!({
                "model": device.model,
                "model_options": map(&device.own),
                "generic_options": map(&device.generic),
                "heuristics_options": map(&device.heuristics),
            })),
        })
    }
}

impl Device {
    fn of(device: &Section) -> Device {
        let model = device.get("model").unwrap_or_default().to_owned();
        let all = |section| sorted(settings(section, ""));
        Device {
            generic: all(Some(device)).into_iter().filter(|(name, _)| name != "model").collect(),
            own: all(device.section(&model)),
            heuristics: all(device.section("heuristics")),
            model,
        }
    }
}

fn map(pairs: &[Pair]) -> Map<String, Value> {
    pairs.iter().map(|(name, value)| (name.clone(), json!(value))).collect()
}

fn kind_of(address: &str) -> &'static str {
    match address.parse::<std::net::IpAddr>() {
        Ok(std::net::IpAddr::V4(_)) => "IPv4",
        Ok(std::net::IpAddr::V6(_)) => "IPv6",
        Err(_) => "FQDN",
    }
}

/// The options of links as users write them. Only one link can have options where there is only one.
fn links(totem: Option<&Section>, is_knet: bool) -> Vec<(String, Vec<Pair>)> {
    let blocks = totem.into_iter().flat_map(Section::sections).filter(|block| block.name == "interface");
    let mut links: Vec<(String, Vec<Pair>)> = blocks
        .map(|block| {
            let number = block.get("linknumber").unwrap_or("0").to_owned();
            let options = settings(Some(block), "").into_iter();
            let options = options.filter(|(name, _)| is_knet || name != "linknumber");
            (number, sorted(options.map(as_written).collect()))
        })
        .collect();
    links.sort();
    links
}

fn as_written((name, value): Pair) -> Pair {
    let value = match (name.as_str(), value.as_str()) {
        ("broadcast", "yes") => "1".to_owned(),
        ("broadcast", "no") => "0".to_owned(),
        _ => value,
    };
    (name.strip_prefix("knet_").map(str::to_owned).unwrap_or(name), value)
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "totem {\n version: 2\n cluster_name: c1\n transport: knet\n token: 5000\n crypto_hash: sha256\n\
                        interface {\n linknumber: 0\n knet_ping_timeout: 7\n }\n}\n\
                        nodelist {\n node {\n ring0_addr: 10.0.0.1\n name: node1\n nodeid: 1\n }\n}\n\
                        quorum {\n provider: corosync_votequorum\n wait_for_all: 1\n}\n";

    #[test]
    fn rule_5d_8_3_the_configuration_is_listed() {
        assert_eq!(
            Listed::of(&change::corosync::parse(TEXT).unwrap()).lines(),
            [
                "Cluster Name: c1",
                "Transport: knet",
                "Nodes:",
                "  node1:",
                "    Link 0 address: 10.0.0.1",
                "    nodeid: 1",
                "Links:",
                "  Link 0:",
                "    linknumber: 0",
                "    ping_timeout: 7",
                "Crypto Options:",
                "  hash: sha256",
                "Totem Options:",
                "  token: 5000",
                "Quorum Options:",
                "  wait_for_all: 1",
            ]
        );
    }

    #[test]
    fn rule_5d_8_3_the_command_makes_it_again() {
        let command = Listed::of(&change::corosync::parse(TEXT).unwrap()).command().join("");
        assert_eq!(
            command.split_whitespace().collect::<Vec<_>>().join(" "),
            "pcs cluster setup c1 node1 addr=10.0.0.1 transport knet link linknumber=0 ping_timeout=7 crypto \
             hash=sha256 totem token=5000 quorum wait_for_all=1 --no-cluster-uuid"
        );
    }
}
