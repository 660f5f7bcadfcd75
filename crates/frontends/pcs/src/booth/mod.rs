//! `pcs booth …`: tickets between clusters (rule 5d.7).

mod file;
pub mod hosts;
mod state;

use std::io::Write;
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};

use change::Configuration;
use host::Secret;

use super::Context;
use super::given::{check_names, repeated};
use super::resource::{self, Family};
use super::wording::{Told, quoted};
use super::words::{Failure, Options, Result, keyword_groups, pairs_as_given};

const FOLDER: &str = "/etc/booth";

/// Where the files of one instance are.
struct Files {
    name: String,
    configuration: PathBuf,
    key: PathBuf,
    /// Named by options: nothing of this host is meant.
    are_given: bool,
}

impl Files {
    fn of(options: &Options) -> Result<Files> {
        let name = options.value("name").unwrap_or("booth").to_owned();
        if name.contains('/') {
            let text = format!("booth name '{name}' is not valid, it cannot contain / characters");
            return Err(Told::default().refuse(text));
        }
        let at = |extension: &str| Path::new(FOLDER).join(format!("{name}.{extension}"));
        let (configuration, key, are_given) = match (options.value("booth-conf"), options.value("booth-key"))
        {
            (Some(configuration), Some(key)) => (configuration.into(), key.into(), true),
            (None, None) => (at("conf"), at("key"), false),
            (given, _) => {
                let (one, other) = if given.is_some() { ("conf", "key") } else { ("key", "conf") };
                let text =
                    format!("When --booth-{one} is specified, --booth-{other} must be specified as well");
                return Err(text.into());
            }
        };
        Ok(Files { name, configuration, key, are_given })
    }

    fn read(&self) -> Result<String> {
        std::fs::read_to_string(&self.configuration).map_err(|error| {
            let reason = reason(&error);
            let path = self.configuration.display();
            Told::default().refuse(match self.are_given {
                true => format!("Unable to read Booth configuration: {reason}"),
                false => format!("Unable to read Booth configuration '{path}': {reason}: '{path}'"),
            })
        })
    }

    fn write(&self, text: &str) -> Result<()> {
        commands::replace_file(&self.configuration, text)?;
        if !self.are_given {
            // whatever the umask: booth reads it as `hacluster`
            std::fs::set_permissions(&self.configuration, std::fs::Permissions::from_mode(0o644))
                .map_err(|error| format!("{}: {error}", self.configuration.display()))?;
        }
        Ok(())
    }
}

/// `No such file or directory`, without its number.
fn reason(error: &std::io::Error) -> String {
    let text = error.to_string();
    text.split(" (os error").next().unwrap_or_default().to_owned()
}

/// The name of the instance.
pub fn name(options: &Options) -> Result<String> {
    Ok(Files::of(options)?.name)
}

/// The configuration on this host, or on another one.
pub fn config(options: &Options, node: Option<&str>) -> Result<String> {
    match node {
        Some(node) => Ok(hosts::fetch(node, &name(options)?)?.configuration),
        None => Files::of(options)?.read(),
    }
}

impl Context<'_> {
    /// What runs booth in the cluster: the service, if there is one with this configuration.
    fn booth_service(&self, configuration: &Configuration, files: &Files) -> Option<String> {
        let path = files.configuration.to_string_lossy();
        let is_it = |element: &xml::NodeId| {
            let set = configuration.child(*element, "instance_attributes");
            let pairs = set.map(|set| configuration.pairs(set)).unwrap_or_default();
            configuration.attribute(*element, "type") == "booth-site"
                && pairs.iter().any(|(name, value)| name == "config" && *value == path)
        };
        let resources = configuration.section("resources")?;
        let found = configuration.descendants(resources).into_iter().find(is_it)?;
        Some(configuration.id(found).to_owned())
    }

    pub(crate) fn create_booth(&self, address: &str) -> Result<ExitCode> {
        let files = Files::of(self.options)?;
        files.read()?;
        let name = &files.name;
        let catalog = self.catalog();
        self.change(|configuration| {
            if self.booth_service(configuration, &files).is_some() {
                let text = format!("booth instance '{name}' is already created as cluster resource");
                return Err(Told::default().refuse(text));
            }
            let group = configuration.free_id(&format!("booth-{name}-group"));
            let mut options = Options { force: self.options.force, ..Options::default() };
            options.values.insert("group".to_owned(), group);
            let parts = [
                ("ip", "ocf:heartbeat:IPaddr2", format!("ip={address}")),
                ("service", "ocf:pacemaker:booth-site", format!("config={}", files.configuration.display())),
            ];
            Told::of(|told| {
                for (part, agent, parameter) in parts {
                    let id = configuration.free_id(&format!("booth-{name}-{part}"));
                    let words = [id, agent.to_owned(), parameter];
                    told.add(resource::create(configuration, &catalog, &words, &options, Family::Resource)?);
                }
                Ok(())
            })
        })
    }

    pub(crate) fn remove_booth(&self) -> Result<ExitCode> {
        let files = Files::of(self.options)?;
        let configuration = self.configuration()?;
        let service = self.booth_service(&configuration, &files).ok_or_else(|| not_found(&files))?;
        let found = configuration.resource(&service).and_then(|service| configuration.container(service));
        let group = found.map_or_else(|| service.clone(), |group| configuration.id(group).to_owned());
        self.delete_resources(&[group], Family::Resource)
    }

    pub(crate) fn restart_booth(&self) -> Result<ExitCode> {
        let files = Files::of(self.options)?;
        let configuration = self.configuration()?;
        let service = self.booth_service(&configuration, &files).ok_or_else(|| not_found(&files))?;
        crate::by_hand::restart(self, &[&service])
    }

    pub(crate) fn destroy_booth(&self) -> Result<()> {
        let files = Files::of(self.options)?;
        let configuration = self.configuration()?;
        if let Some(service) = self.booth_service(&configuration, &files) {
            let text = format!("booth instance '{}' is used by the resource '{service}'", files.name);
            return Err(Told::default().refuse(text));
        }
        for path in [&files.configuration, &files.key] {
            host::guard::check_path(path)?;
            match std::fs::remove_file(path) {
                Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                    return Err(format!("Unable to remove {}: {}", path.display(), reason(&error)).into());
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Grants or revokes a ticket through booth itself.
    pub(crate) fn hand_ticket(&self, verb: &str, ticket: &str, site: Option<&str>) -> Result<()> {
        let site = match site {
            Some(site) => site.to_owned(),
            None => self.own_site()?,
        };
        host::guard::check(format_args!("{verb} a booth ticket"))?;
        let done = booth(&[verb, "-c", &Files::of(self.options)?.name, "-s", &site, ticket])?;
        eprint!("{done}");
        Ok(())
    }

    /// The address that the cluster's own site has.
    fn own_site(&self) -> Result<String> {
        let configuration = self.configuration()?;
        let id = format!("booth-{}-ip", Files::of(self.options)?.name);
        let set = configuration.resource(&id).and_then(|it| configuration.child(it, "instance_attributes"));
        let pairs = set.map(|set| configuration.pairs(set)).unwrap_or_default();
        let address = pairs.into_iter().find(|(name, _)| name == "ip").map(|(_, address)| address);
        address.ok_or_else(|| {
            Told::default().refuse("cannot determine local site ip, please specify site parameter")
        })
    }
}

fn not_found(files: &Files) -> Failure {
    Told::default().refuse(format!("booth instance '{}' not found in cib", files.name))
}

/// `booth setup sites A… [arbitrators A…]`.
pub fn setup(options: &Options, words: &[String]) -> Result<()> {
    let (head, groups) = keyword_groups(words, &["sites", "arbitrators"])?;
    let of = |keyword: &str| groups.get(keyword).copied().unwrap_or_default();
    let (sites, arbitrators) = (of("sites"), of("arbitrators"));
    if !head.is_empty() || sites.is_empty() {
        return Err(Failure::words());
    }
    let files = Files::of(options)?;
    let mut told = Told::default();
    if sites.len() < 2 {
        let given = quoted(sites);
        told.object(format!("lack of sites for booth configuration (need 2 at least): sites {given}"));
    }
    let peers: Vec<&str> = sites.iter().chain(arbitrators).map(String::as_str).collect();
    if peers.len().is_multiple_of(2) {
        told.object(format!("odd number of peers is required (entered {} peers)", peers.len()));
    }
    let twice = repeated(&peers);
    if !twice.is_empty() {
        told.object(format!("duplicate address for booth configuration: {}", quoted(twice)));
    }
    told.passed()?;
    if !files.are_given {
        check_folder(&files, options.force)?;
    }
    let key = Secret::random(64)?;
    write_key(&files, key.bytes()).map_err(|error| {
        let path = files.key.display();
        Told::default().refuse(format!("Unable to write Booth key '{path}': {}: '{path}'", reason(&error)))
    })?;
    files.write(&file::new(&files.key.to_string_lossy(), sites, arbitrators))
}

/// Nobody but the owner reads it. In `/etc/booth` that is `hacluster`, as with pcs.
fn write_key(files: &Files, key: &[u8]) -> std::io::Result<()> {
    let path = &files.key;
    host::guard::check_path(path)?;
    let mut file =
        std::fs::OpenOptions::new().mode(0o600).create(true).write(true).truncate(true).open(path)?;
    file.set_permissions(std::fs::Permissions::from_mode(0o600))?;
    if !files.are_given {
        platform::users::give_to_cluster_user(path)?;
    }
    file.write_all(key)
}

fn check_folder(files: &Files, force: bool) -> Result<()> {
    let mut told = Told::default();
    if !Path::new(FOLDER).is_dir() {
        let text = format!("Configuration directory for booth '{FOLDER}' is missing. Is booth installed?");
        return Err(told.refuse(text));
    }
    for (what, path) in [("configuration", &files.configuration), ("key", &files.key)] {
        if path.exists() {
            told.object_unless(force, format!("Booth {what} '{}' already exists", path.display()));
        }
    }
    told.passed()
}

pub fn add_ticket(options: &Options, ticket: &str, words: &[String]) -> Result<()> {
    let files = Files::of(options)?;
    let given = pairs_as_given(words)?;
    let text = files.read()?;
    let mut told = Told::default();
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-';
    let is_name = ticket == "__defaults__"
        || (!ticket.is_empty() && ticket.len() <= 63 && ticket.bytes().all(is_plain));
    if !is_name {
        told.object(format!(
            "booth ticket name '{ticket}' is not valid, use up to 63 alphanumeric characters or dash"
        ));
    }
    if file::has_ticket(&text, ticket) {
        told.object(format!("booth ticket name '{ticket}' already exists in configuration"));
    }
    let (global, own): (Vec<_>, Vec<_>) = given.iter().cloned().partition(|(name, _)| file::is_global(name));
    check_names(&global, &file::OF_TICKET, "booth ticket ", None, &mut told);
    check_names(&own, &file::OF_TICKET, "booth ticket ", Some(options.force), &mut told);
    for (name, _) in given.iter().filter(|(_, value)| value.trim().is_empty()) {
        told.object(format!("{name} cannot be empty"));
    }
    told.passed()?;
    super::print_told(&told);
    files.write(&file::with_ticket(&text, ticket, &given))
}

pub fn remove_ticket(options: &Options, ticket: &str) -> Result<()> {
    let files = Files::of(options)?;
    let text = files.read()?;
    if !file::has_ticket(&text, ticket) {
        return Err(Told::default().refuse(format!("booth ticket name '{ticket}' does not exist")));
    }
    files.write(&file::without_ticket(&text, ticket))
}

/// What the program of booth answers.
fn booth(words: &[&str]) -> Result<String> {
    const PROGRAM: &str = "/usr/sbin/booth";
    let line = words.join(" ");
    let output = Command::new(PROGRAM).args(words).output();
    let output =
        output.map_err(|error| format!("unable to run command {PROGRAM} {line}: {}", reason(&error)))?;
    let (said, complaint) =
        (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    match output.status.success() {
        true => Ok(said.into_owned()),
        false => Err(format!("booth {line}: {}", [said.trim(), complaint.trim()].join("\n").trim()).into()),
    }
}

/// `pcs booth status` and `pcs status booth`.
pub fn status(options: &Options) -> Result<String> {
    let name = &name(options)?;
    let daemon = booth(&["status", "-c", name])?;
    let or_nothing = |words: &[&str]| booth(words).unwrap_or_default();
    let (tickets, peers) = (or_nothing(&["list", "-c", name]), or_nothing(&["peers", "-c", name]));
    let part = |title: &str, text: &str| match text.trim() {
        "" => String::new(),
        text => format!("{title}:\n{text}\n\n"),
    };
    let parts = [part("TICKETS", &tickets), part("PEERS", &peers), part("DAEMON STATUS", &daemon)];
    Ok(parts.concat().trim_end().to_owned() + "\n")
}

/// The service of an arbitrator on this host.
pub fn control(verb: &str, options: &Options) -> Result<()> {
    let unit = format!("booth@{}", name(options)?);
    host::guard::check(format_args!("{verb} {unit}"))?;
    let output = Command::new("systemctl").args([verb, &unit]).output();
    let output = output.map_err(|error| format!("systemctl: {}", reason(&error)))?;
    if !output.status.success() {
        let complaint = String::from_utf8_lossy(&output.stderr);
        return Err(format!("Unable to {verb} {unit}: {}", complaint.trim()).into());
    }
    let done = match verb {
        "stop" => "stopped".to_owned(),
        "enable" | "disable" => format!("{verb}d"),
        _ => format!("{verb}ed"),
    };
    eprintln!("{unit} {done}");
    Ok(())
}
