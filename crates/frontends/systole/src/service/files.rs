//! `systole service files`.

use std::path::Path;

use api::{CheckAction, IssueKind};
use change::Configuration;
use change::unit_settings::{EXCLUDED_FILES, FILES, path_list, paths};
use checks::files::policy;
use commands::{Effect, Problem, Session, exit};
use view::health::files::{CERTIFICATE, CONFIG, DATA, DIRECTORY, FILE, GENERATED};

use crate::format::Format;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole service files nginx\n  systole service files shop --add /opt/shop/settings --exclude /etc/shop/local.conf\n  systole service files shop --reset /etc/shop/local.conf\n\n'systole verify' compares these files, and 'systole service sync' copies them."
)]
pub struct Files {
    /// The service, as 'systole service list' names it
    name: String,
    /// A configuration file or directory that was not found
    #[arg(long, value_name = "PATH")]
    add: Vec<String>,
    /// A file or directory that is neither compared nor copied; its name may have one *
    #[arg(long, value_name = "PATH")]
    exclude: Vec<String>,
    /// Cancel an earlier --add or --exclude
    #[arg(long, value_name = "PATH")]
    reset: Vec<String>,
    #[command(flatten)]
    format: Format,
}

impl Files {
    fn given(&self) -> impl Iterator<Item = &String> {
        self.add.iter().chain(&self.exclude).chain(&self.reset)
    }

    pub(super) fn effect(&self) -> Effect {
        if self.given().next().is_some() { Effect::ChangesCib } else { Effect::Reads }
    }

    pub(super) fn run(&self) -> Result<(), Problem> {
        let mut session = Session::open(None)?;
        if self.given().next().is_none() {
            return self.list(&mut session);
        }
        let refusal = |path: &str, reason: &str| {
            Err(Problem::new(exit::USAGE, format!("{} {reason}", commands::plain(path))))
        };
        for path in self.given() {
            let has_stars = path.matches('*').count()
                > usize::from(path.rsplit('/').next().is_some_and(|it| it.contains('*')));
            if !policy::is_plain(Path::new(path)) || has_stars {
                return refusal(path, "is not an absolute path with at most one *, in its last part");
            }
        }
        for path in &self.add {
            if let Some(reason) =
                policy::ban(Path::new(path), [".pem", ".crt", ".key"].iter().any(|it| path.ends_with(it)))
            {
                return refusal(path, &format!("{reason}, so it is never compared or copied"));
            }
        }
        session.edit("systole", |it: &mut Configuration| self.edit(it))?;
        let lines = [
            (&self.add, "is one of the files"),
            (&self.exclude, "is excluded from the files"),
            (&self.reset, "is neither added to nor excluded from the files"),
        ];
        lines
            .iter()
            .for_each(|(all, what)| all.iter().for_each(|it| println!("{it} {what} of {}.", self.name)));
        Ok(())
    }

    fn edit(&self, configuration: &mut Configuration) -> Result<(), Problem> {
        let resource = super::manage::find(configuration, &self.name)?;
        let normal = |path: &String| std::path::PathBuf::from_iter(Path::new(path)).display().to_string();
        for (name, new) in [(FILES, &self.add), (EXCLUDED_FILES, &self.exclude)] {
            let old = paths(&configuration.meta(resource, name).unwrap_or_default());
            let kept = old.iter().filter(|it| !self.given().any(|given| normal(given) == **it)).cloned();
            let all = Vec::from_iter(kept.chain(new.iter().map(normal)));
            if all != old {
                configuration.set_meta(resource, &[(name.to_owned(), path_list(&all))]);
            }
        }
        Ok(())
    }

    /// Those of the active node, or else of the first.
    fn list(&self, session: &mut Session) -> Result<(), Problem> {
        let configuration = Configuration::new(session.cib()?);
        let resource = super::manage::find(&configuration, &self.name)?;
        let service = super::manage::find_service(&configuration, &self.name)?;
        let ids = Vec::from_iter(service.meant_by(&self.name).into_iter().map(|it| it.id.clone()));
        if !session.client()?.rights()?.read_all {
            return Err(Problem::new(
                exit::DENIED,
                "permission denied: the list needs permission to read all of /cib",
            ));
        }
        crate::steps::watch(session, 120).order_checks(CheckAction::Passive, ids.clone())?;
        let active = commands::outlook::Outlook::current(&session.cib()?)?.active_on(&self.name);
        let hosts = session.client()?.status_with_checks()?.checks.unwrap_or_default().hosts;
        let host = hosts.iter().find(|it| active.contains(&it.node)).or(hosts.first());
        let host = host.ok_or_else(|| Problem::new(exit::ERROR, "no host has reported its checks"))?;
        let reports = Vec::from_iter(host.resources.iter().filter(|it| ids.contains(&it.id)));
        let mut rows = std::collections::BTreeMap::new();
        for it in reports
            .iter()
            .flat_map(|it| it.items.iter().chain(&it.files))
            .filter(|it| !it.missing && !it.subject.contains('*'))
        {
            let role = match &*it.kind {
                CONFIG | "" => "configuration",
                CERTIFICATE => "certificate",
                GENERATED => "generated",
                DATA => "data",
                view::health::files::BULK => "many files",
                FILE | DIRECTORY => "must exist",
                _ => continue,
            };
            rows.insert(it.subject.clone(), role);
        }
        rows.extend(
            paths(&configuration.meta(resource, EXCLUDED_FILES).unwrap_or_default())
                .into_iter()
                .map(|it| (it, "excluded")),
        );
        let notes = reports
            .iter()
            .flat_map(|it| &it.issues)
            .filter(|it| {
                matches!(
                    it.known_kind(),
                    Some(IssueKind::SkippedTest | IssueKind::Search | IssueKind::Untested)
                )
            })
            .map(|it| &it.text);
        if self.format.is_json() {
            let files = Vec::from_iter(
                rows.iter().map(|(path, role)| serde_json::json!({ "path": path, "role": role })),
            );
            println!(
                "{:#}",
                serde_json::json!({ "node": host.node, "files": files, "notes": Vec::from_iter(notes) })
            );
            return Ok(());
        }
        match rows.is_empty() {
            true => println!("No files of {} were found on {}; --add names one.", self.name, host.node),
            false => println!("The files of {} on {}:", self.name, host.node),
        }
        rows.iter().for_each(|(path, role)| println!("  {role:13}  {}", commands::plain(path)));
        notes.for_each(|it| println!("Note: {}", commands::plain(it)));
        Ok(())
    }
}
