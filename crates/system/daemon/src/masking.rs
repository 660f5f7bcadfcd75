//! Masks the text of other programs with the secrets of the whole cluster, since a program may print those of any resource.
//!
//! Such a text passes through here before it is cut, and before it enters a result, the log, an event or the host's report.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use agents::{Agent, Agents, Outcome};
use cib::mask::Mask;
use cluster::{CibQuery, Client, Reply, Request};
use tokio::sync::{Mutex, mpsc, oneshot};
use xml::Document;

use crate::agent_runs::metadata::private_names;
use crate::driver::Command;
use crate::journal::Journal;

/// Stashed values, attributes and registered devices change without a new configuration.
const MAX_AGE: Duration = Duration::from_secs(2);

/// A result waits so long for the node, and for the disk with the stashed values. Then the secrets that were last read are used.
const NODE_TIMEOUT: Duration = Duration::from_secs(5);
const DISK_TIMEOUT: Duration = Duration::from_secs(1);

/// A shorter value of another resource occurs in a text by chance.
const SHORTEST: usize = 4;

pub(crate) struct Masker {
    agents: Arc<Agents>,
    commands: mpsc::Sender<Command>,
    journal: Arc<Journal>,
    cache: Mutex<Cache>,
}

#[derive(Default)]
struct Cache {
    /// When the secrets were read, and the journal's count of configurations before that.
    read: Option<(Instant, u64)>,
    is_complete: bool,
    stashed: Vec<(String, String)>,
    secrets: Arc<Secrets>,
}

/// An agent, and the name and value of one of its parameters.
type Parameter = (Agent, String, String);

#[derive(Default)]
struct Secrets {
    mask: Mask,
    /// Their agents may mark them private. An agent is asked only when a text quotes one, so that it delays no other result.
    parameters: BTreeSet<Parameter>,
    /// The ids of the resources, which stay readable.
    ids: String,
}

impl Secrets {
    fn learn(&mut self, document: Document) {
        self.mask.learn(&document);
        let all = || {
            document.root_element().descendants().filter(|it| matches!(it.name(), "primitive" | "template"))
        };
        let agents = BTreeMap::from_iter(
            all().filter_map(|it| Some((it.attr("id")?, cib::mask::agent_of(it)?.parse::<Agent>().ok()?))),
        );
        for resource in all() {
            let Some(agent) = resource.attr("template").or(resource.attr("id")).and_then(|it| agents.get(it))
            else {
                continue;
            };
            let pairs = resource
                .descendants()
                .filter(|it| it.parent().is_some_and(|it| it.name() == "instance_attributes"));
            self.parameters.extend(pairs.filter_map(|it| {
                Some((agent.clone(), it.attr("name")?.to_owned(), it.attr("value")?.to_owned()))
            }));
        }
        self.ids = Vec::from_iter(agents.into_keys()).join(" ");
    }
}

impl Masker {
    pub fn new(agents: Arc<Agents>, commands: mpsc::Sender<Command>, journal: Arc<Journal>) -> Arc<Masker> {
        Arc::new(Masker { agents, commands, journal, cache: Mutex::default() })
    }

    pub async fn text(&self, text: &str) -> String {
        let mut text = text.to_owned();
        self.apply(vec![&mut text], Vec::new()).await;
        text
    }

    /// `None` if some secrets could not be read.
    pub async fn text_or_nothing(&self, text: &str) -> Option<String> {
        let mut text = text.to_owned();
        self.apply(vec![&mut text], Vec::new()).await.then_some(text)
    }

    /// `run`: the agent and its parameters, which may no longer be in the configuration.
    pub async fn outcome(
        &self,
        mut outcome: Outcome,
        run: Option<(&Agent, &BTreeMap<String, String>)>,
    ) -> Outcome {
        // an exit reason without any output is the daemon's own
        if !outcome.stderr.is_empty() || !outcome.stdout.is_empty() {
            let own = run.into_iter().flat_map(|(agent, all)| {
                all.iter().map(|(name, value)| (agent.clone(), name.clone(), value.clone()))
            });
            let own = own.filter(|it| !it.1.starts_with("CRM_meta_") && !it.2.is_empty()).collect();
            self.apply(outcome.messages().collect(), own).await;
        }
        outcome
    }

    /// Returns whether all secrets are known.
    async fn apply(&self, texts: Vec<&mut String>, own: Vec<Parameter>) -> bool {
        if texts.iter().all(|it| it.is_empty()) {
            return true;
        }
        let (secrets, is_complete) = self.secrets().await;
        let candidates = secrets.parameters.iter().filter(|it| it.2.len() >= SHORTEST).chain(&own);
        let quoted = Vec::from_iter(candidates.filter(|it| texts.iter().any(|text| text.contains(&it.2))));
        let (private, is_known) =
            private_names(&self.agents, BTreeSet::from_iter(quoted.iter().map(|it| it.0.clone()))).await;
        let mut mask = secrets.mask.clone();
        // while an agent's metadata is overdue, all are private
        quoted
            .iter()
            .filter(|it| !is_known || private.contains(&it.1))
            .for_each(|it| mask.add_value(&it.1, &it.2));
        mask.allow(&secrets.ids);
        mask.add_private(private);
        texts.into_iter().for_each(|it| *it = mask.text(it));
        is_complete
    }

    async fn secrets(&self) -> (Arc<Secrets>, bool) {
        let mut cache = self.cache.lock().await;
        let configurations = self.journal.configurations();
        if !cache.read.is_some_and(|(at, count)| count == configurations && at.elapsed() < MAX_AGE) {
            cache.is_complete =
                tokio::time::timeout(NODE_TIMEOUT, self.read(&mut cache)).await == Ok(Some(true));
            cache.read = Some((Instant::now(), configurations));
        }
        (cache.secrets.clone(), cache.is_complete)
    }

    /// Returns whether the disk has answered; `None` if the node has not.
    async fn read(&self, cache: &mut Cache) -> Option<bool> {
        let query = |scope: Option<&str>, xpath: Option<&str>| {
            self.ask(Request::Query(CibQuery {
                scope: scope.map(str::to_owned),
                xpath: xpath.map(str::to_owned),
                ..CibQuery::default()
            }))
        };
        let (configuration, recorded, attributes, status) = tokio::join!(
            query(Some("configuration"), None),
            query(None, Some("//lrm_rsc_op[@op-secure-params]")),
            self.ask(Request::QueryAttribute { name: None, node: None }),
            self.ask(Request::Status)
        );
        let Reply::Xml(mut text) = configuration? else { return None };
        let mut has_stashed = true;
        if text.contains(api::STASHED) {
            match agents::stashed_values_within(&self.agents.search.secrets, DISK_TIMEOUT).await {
                Some(values) => cache.stashed = values,
                None => has_stashed = false,
            }
        }
        let mut secrets = Secrets::default();
        cache.stashed.iter().for_each(|(name, value)| secrets.mask.add_value(name, value));
        if let Some(Reply::Xml(operations)) = recorded {
            text += &operations;
        }
        if let Some(Reply::Attributes(all)) = attributes {
            all.iter().for_each(|it| secrets.mask.add_parameter(&it.name, &it.value));
        }
        if let Some(Reply::Status(status)) = status {
            for device in &status.registered {
                let agent =
                    Agent { class: agents::Class::Stonith, provider: None, kind: device.agent.clone() };
                for (name, value) in &device.parameters {
                    secrets.mask.add_parameter(name, value);
                    secrets.parameters.insert((agent.clone(), name.clone(), value.clone()));
                }
            }
        }
        let learn = move || {
            secrets.learn(Document::parse(&format!("<cib>{text}</cib>")).ok()?);
            Some(Arc::new(secrets))
        };
        cache.secrets = agents::worker::run(learn).await?;
        Some(has_stashed)
    }

    async fn ask(&self, request: Request) -> Option<Reply> {
        let (reply, answer) = oneshot::channel();
        self.commands.send(Command::Request { client: Client::of_cluster(), request, reply }).await.ok()?;
        answer.await.ok()
    }
}

#[cfg(test)]
impl Masker {
    /// With a node that gives this answer to every request, or none.
    pub fn of_configuration(xml: Option<&'static str>) -> Arc<Masker> {
        let (commands, mut requests) = mpsc::channel(1);
        tokio::spawn(async move {
            while let (Some(Command::Request { reply, .. }), Some(xml)) = (requests.recv().await, xml) {
                let _ = reply.send(Reply::Xml(xml.to_owned()));
            }
        });
        Masker::new(Arc::default(), commands, Arc::new(Journal::new("node1")))
    }
}
