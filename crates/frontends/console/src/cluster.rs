//! Where the console's cluster is, and how the newest picture of it is fetched.

use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use client::Client;
use commands::Problem;
use commands::files::parse;
use view::events::Data;

use crate::journal::Journal;
use crate::picture::{Picture, Scene};
use crate::saved::Saved;
use crate::{lock, secrets};

/// Longest time that a node may take to answer a page.
const PATIENCE: Duration = Duration::from_secs(20);

/// What the console shows.
#[derive(Debug, Clone)]
pub enum Source {
    /// A running cluster, by the sockets of its nodes on this machine: the first one that answers is asked.
    Live(Vec<PathBuf>),
    /// A saved CIB or a report, which is never changed.
    File(PathBuf),
    /// The Pacemaker on this host, which is only read.
    Pacemaker,
}

/// The cluster as one user sees it.
pub struct Cluster {
    way: Way,
    pub saved: Option<Saved>,
    /// Used while access control hides something from this user.
    own: Mutex<Cache>,
    common: Arc<Common>,
    /// The events of all members, with the time of the join after which they were fetched.
    records: Mutex<Option<(u64, Arc<Vec<api::Event>>)>>,
}

/// Users who may read everything share one copy, so that twenty of them cost the node as much as one.
#[derive(Default)]
pub struct Common {
    readers: Mutex<Cache>,
    /// They also see who changed the configuration.
    writers: Mutex<Cache>,
}

#[derive(Default)]
struct Cache {
    picture: Option<(Stamp, Arc<Picture>)>,
    journal: Journal,
}

/// What the picture of a live cluster depends on.
#[derive(PartialEq, Eq)]
struct Stamp {
    version: api::Version,
    pid: u32,
    quorate: bool,
    members: Vec<api::Member>,
    problems: Vec<String>,
    quorum: Option<api::Quorum>,
    fencing: Vec<api::Fencing>,
    fencing_loops: Vec<api::FencingLoop>,
    checks: Option<api::Checks>,
    waiting: Vec<api::Wait>,
    pending: Vec<api::PendingAction>,
    silent: Vec<bool>,
}

impl Cluster {
    /// With the rights of whoever runs this process.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn open(source: Source) -> Result<Cluster, Problem> {
        let saved = match source {
            Source::Live(sockets) => return Ok(Cluster::live(sockets, None, Arc::default())),
            Source::File(path) => Saved::open(Some(&path))?,
            Source::Pacemaker => Saved::open(None)?,
        };
        Ok(Cluster { saved: Some(saved), ..Cluster::live(Vec::new(), None, Arc::default()) })
    }

    /// With the rights of the user whose session has this key.
    pub fn live(sockets: Vec<PathBuf>, session: Option<String>, common: Arc<Common>) -> Cluster {
        Cluster {
            way: Way { sockets, session },
            saved: None,
            records: Mutex::default(),
            own: Mutex::default(),
            common,
        }
    }

    pub fn way(&self) -> &Way {
        &self.way
    }

    /// # Errors
    /// No node answers, or the console shows a file.
    pub fn client(&self) -> Result<Client, Problem> {
        match self.saved.as_ref().map(|it| it.is_running) {
            Some(true) => {
                Err(Problem::new(1, "This cluster runs Pacemaker, and the console only reads from it."))
            }
            Some(false) => Err(Problem::new(
                1,
                "This needs a running cluster; the console is showing a saved configuration.",
            )),
            None => self.way.client(),
        }
    }

    /// The cluster now. The CIB is fetched only if it has changed.
    ///
    /// # Errors
    /// The node does not answer, or refuses this user.
    pub fn scene(&self) -> Result<Scene, Problem> {
        if let Some(saved) = &self.saved {
            return saved.scene(false);
        }
        let mut client = self.client()?;
        let rights = client.rights()?;
        // one request makes the picture, the others wait for it
        let mut cache = lock(match (rights.read_all, rights.write_all) {
            (false, _) => &self.own,
            (true, false) => &self.common.readers,
            (true, true) => &self.common.writers,
        });
        let live = client.status_with_checks()?;
        let picture = cache.picture(&mut client, &live)?;
        let events = cache.journal.update(|| self.client(), &live)?;
        Ok(Scene { picture, live: Some(live), rights, events, past: None, label: "" })
    }

    /// The events of all members. They differ only about times before the last join, so they are fetched once after each.
    pub fn records(&self, scene: &Scene) -> Arc<Vec<api::Event>> {
        if scene.live.is_none() || !scene.rights.read_all {
            return Arc::default();
        }
        let joined = scene
            .events
            .iter()
            .rfind(|it| matches!(Data::of(it), Data::Joined(_)))
            .map_or(0, |it| it.time_ms);
        let fetch = || {
            let mut events = self.client().ok()?.cluster_events().ok()?.events;
            // the user's permission for evidence may end before the next join
            events.retain(|it| !it.is_evidence());
            Some((joined, Arc::new(events)))
        };
        let mut known = lock(&self.records);
        *known = known.take().filter(|it| it.0 == joined).or_else(fetch);
        known.as_ref().map(|it| it.1.clone()).unwrap_or_default()
    }

    /// The saved input of this name; in a report, the one that is nearest to a time in seconds.
    ///
    /// # Errors
    /// There is no such file, or the node refuses this user.
    pub fn plan_input(&self, name: &str, time: i64) -> Result<xml::Document, Problem> {
        match self.saved.as_ref().map(|it| it.scene(false)).transpose()?.and_then(|it| it.past) {
            Some(past) => past
                .input(name, time)
                .ok_or_else(|| Problem::new(105, format!("There is no scheduler input '{name}'."))),
            None => parse(self.client()?.plan_input(name)?),
        }
    }

    /// The cluster at the moment of a saved plan.
    ///
    /// # Errors
    /// The node has no such file, or refuses this user.
    pub fn scene_of_plan(&self, file: &str) -> Result<Scene, Problem> {
        let (name, time) = file.split_once('@').unwrap_or((file, ""));
        Ok(self.scene_of(self.plan_input(name, time.parse().unwrap_or(0))?))
    }

    /// The cluster as a saved CIB has it.
    pub fn scene_of(&self, document: xml::Document) -> Scene {
        let mask = self.mask(&[&document]);
        let manager = self.saved.as_ref().map(|it| it.manager).unwrap_or_default();
        Scene::saved(Arc::new(Picture::new(document, None, Arc::default(), mask, manager)))
    }

    /// A mask for CIBs other than the newest.
    pub fn mask(&self, documents: &[&xml::Document]) -> cib::mask::Mask {
        secrets::mask(documents, self.client().ok().as_mut())
    }

    /// The changes from this number on, with their patches.
    ///
    /// # Errors
    /// The node does not answer, or refuses this user.
    pub fn changes_from(&self, number: u64) -> Result<Vec<api::Change>, Problem> {
        let query = api::ChangesQuery { after: Some(number.saturating_sub(1)), patches: true };
        Ok(self.client()?.changes(&query)?)
    }
}

impl Cache {
    fn picture(&mut self, client: &mut Client, live: &api::Status) -> Result<Arc<Picture>, Problem> {
        let stamp = Stamp {
            version: live.version,
            pid: live.pid,
            quorate: live.quorate,
            members: live.members.clone(),
            problems: live.problems.clone(),
            quorum: live.quorum.clone(),
            fencing: live.fencing.clone(),
            fencing_loops: live.fencing_loops.clone(),
            checks: live.checks.clone(),
            waiting: live.waiting.clone(),
            pending: live.pending.clone(),
            silent: live
                .failover
                .iter()
                .flat_map(|it| &it.forecasts)
                .map(|it| it.silent_for_ms.is_some())
                .collect(),
        };
        let changes = match &self.picture {
            Some((known, picture)) if *known == stamp => return Ok(picture.clone()),
            Some((known, picture)) if known.version.epoch == stamp.version.epoch => picture.changes.clone(),
            // refused for users who may not change everything
            _ => Arc::new(client.changes(&api::ChangesQuery::default()).unwrap_or_default()),
        };
        let document = parse(client.cib(&api::CibQuery::default())?)?;
        let mask = secrets::mask(&[&document], Some(client));
        let picture =
            Arc::new(Picture::new(document, Some(live), changes, mask, view::why::Manager::Systole));
        self.picture = Some((stamp, picture.clone()));
        Ok(picture)
    }
}

/// The nodes that can be asked, none for a file, and as whom.
#[derive(Clone)]
pub struct Way {
    pub sockets: Vec<PathBuf>,
    session: Option<String>,
}

impl Way {
    /// # Errors
    /// No node answers.
    pub fn client(&self) -> Result<Client, Problem> {
        self.client_of(&self.sockets)
    }

    /// A connection that outlives the fencing of this node, if there is one.
    pub fn client_apart_from(&self, node: &str) -> Option<Client> {
        let mut clients = self.sockets.chunks(1).filter_map(|socket| self.client_of(socket).ok());
        clients.find_map(|mut client| client.status().is_ok_and(|it| it.node != node).then_some(client))
    }

    fn client_of(&self, sockets: &[PathBuf]) -> Result<Client, Problem> {
        let mut client = connect(sockets)?;
        client.set_timeout(PATIENCE);
        if let Some(session) = &self.session {
            client.set_session(session);
        }
        Ok(client)
    }
}

/// A connection to the first node that answers.
pub fn connect(sockets: &[PathBuf]) -> Result<Client, Problem> {
    let mut refusal = Problem::new(102, "no node is known");
    for socket in sockets {
        match Client::connect(socket) {
            Ok(client) => return Ok(client),
            Err(error) => refusal = error.into(),
        }
    }
    Err(refusal)
}
