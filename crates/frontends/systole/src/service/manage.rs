//! `systole service move`.

use change::Configuration;
use change::services::{Service, Services};
use commands::outlook::Outlook;
use commands::{Problem, Session, copies, exit, own};

use crate::{resync, steps, trial};

/// How long a move waits for a resynchronisation that makes no progress.
const RESYNC_STALL_SECONDS: u32 = 900;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole service move Website node2\n  systole service move Website --dry-run\n\nIt waits for the move, and leaves no constraint behind."
)]
pub struct Move {
    /// The service, as 'systole service list' names it
    name: String,
    /// Default: the best other node
    node: Option<String>,
    #[command(flatten)]
    _options: trial::Options,
}

/// The service that a resource belongs to. The name of a service is the id of a resource too.
pub fn find_service(configuration: &Configuration, name: &str) -> Result<Service, Problem> {
    Services::of(configuration).find(name).cloned().ok_or_else(|| unknown(configuration, name))
}

/// The resource with this id, if it belongs to a service.
pub(super) fn find(configuration: &Configuration, name: &str) -> Result<xml::NodeId, Problem> {
    find_service(configuration, name)?;
    configuration.resource(name).ok_or_else(|| unknown(configuration, name))
}

fn unknown(configuration: &Configuration, name: &str) -> Problem {
    Problem::new(exit::NO_SUCH, Services::of(configuration).unknown(&commands::plain(name)))
}

impl Move {
    pub(super) fn run(&self) -> Result<(), Problem> {
        let (mut session, name) = (Session::open(None)?, &self.name);
        session.client()?;
        let configuration = Configuration::new(session.cib()?);
        let service = find_service(&configuration, name)?;
        let resource = find(&configuration, name)?;
        if let Some(node) = self.node.as_ref().filter(|it| !configuration.has_node(it)) {
            return Err(Problem::new(exit::NO_SUCH, format!("there is no node '{node}'")));
        }
        let mut words =
            vec!["resource", "move", configuration.id(configuration.container(resource).unwrap_or(resource))];
        words.extend(self.node.as_deref());
        if service.is_database() && service.is_called(name) {
            return crate::database::switch_over(&mut session, &service.name, self.node.as_deref());
        }
        // in a dry run, no resynchronisation would end
        if !copies::are_used() {
            let mut watch = steps::watch(&mut session, RESYNC_STALL_SECONDS);
            resync::until_resynchronised(&mut watch, &service.name).map_err(steps::unchanged)?;
        }
        eprintln!("Moving {name}...");
        let ended = own::ask("pcs", &words);
        if ended.code != 0 {
            let reason = ended.stderr.split_once("Error: ").map_or(&*ended.stderr, |it| it.1);
            return Err(Problem::new(exit::ERROR, reason.trim_end()));
        }
        let nodes = Outlook::current(&session.cib()?)?.active_on(name);
        if nodes.is_empty() {
            return Err(Problem::new(
                exit::ERROR,
                format!("{name} is not running: 'systole why {name}' shows why"),
            ));
        }
        println!("{name} is running on {}.", nodes.join(", "));
        Ok(())
    }
}
