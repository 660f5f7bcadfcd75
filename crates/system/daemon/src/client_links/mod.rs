//! Reports the links below floating addresses in node attributes (`docs/configure/client-network.md`). Location rules move them.
//! When a link returns, its address is announced, or gets another start.

mod announce;
mod damping;
mod interfaces;
mod netlink;
mod peers;
mod returns;

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use api::Severity;
use change::Configuration;
use change::client_link::{Watched, watched};
use cib::client_link::{DOWN, LINK_PREFIX, RETURNING};
use cluster::checks::Due;
use cluster::{AttributeUpdate, CibQuery, Client, Reply, Request};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use crate::api::Context;
use crate::failed_starts::FailedStarts;
use damping::Damping;
use peers::Peers;
use returns::Return;

/// How long it waits for the node.
const TIMEOUT: Duration = Duration::from_secs(10);

/// How often the attributes are checked while one is set, since an administrator or a rejoin can erase them.
const RECHECK: Duration = Duration::from_secs(5);

/// How often the links are read during a hold-down, or if the kernel's notifications are not available.
const POLL: Duration = Duration::from_millis(250);

/// Limits the work during a flood of notifications.
const PAUSE: Duration = Duration::from_millis(50);

/// Runs until the daemon ends.
pub(crate) async fn serve(context: Context, mut dues: watch::Receiver<Option<Due>>) {
    let Some(due) = dues.wait_for(Option::is_some).await.ok().and_then(|it| it.clone()) else { return };
    let (sender, addresses) = watch::channel(Vec::new());
    let reporter = Reporter {
        context: context.clone(),
        node: due.node.to_string(),
        links: BTreeMap::new(),
        returns: BTreeMap::new(),
    };
    tokio::join!(follow_configuration(&context, dues, sender), reporter.run(addresses));
}

async fn ask(context: &Context, request: Request) -> Option<Reply> {
    context.ask(Client::of_cluster(), request, Some(TIMEOUT)).await.ok()
}

/// Sends the watched addresses after each change of the configuration, and after each join.
async fn follow_configuration(
    context: &Context,
    mut dues: watch::Receiver<Option<Due>>,
    addresses: watch::Sender<Vec<Watched>>,
) {
    let version = |due: &Option<Due>| due.as_ref().map(|it| (it.stamp.configuration, it.stamp.joins));
    // hundreds of remote nodes would all fetch each new configuration
    let rest = if context.engine.is_some() { POLL } else { RECHECK };
    loop {
        let (seen, began) = (version(&dues.borrow()), Instant::now());
        let found = read_addresses(context).await;
        let is_read = found.map(|it| addresses.send_replace(it)).is_some();
        sleep(if is_read { (began.elapsed() * 10).clamp(rest, RECHECK) } else { RECHECK }).await;
        if (is_read || seen.is_none()) && dues.wait_for(|it| version(it) != seen).await.is_err() {
            return;
        }
    }
}

async fn read_addresses(context: &Context) -> Option<Vec<Watched>> {
    let section = async |name: &str| {
        let query = CibQuery { scope: Some(name.to_owned()), ..CibQuery::default() };
        if let Reply::Xml(text) = ask(context, Request::Query(query)).await? { Some(text) } else { None }
    };
    let constraints = section("constraints").await?;
    if !constraints.contains(LINK_PREFIX) {
        return Some(Vec::new());
    }
    let text =
        format!("<cib><configuration>{}{constraints}</configuration></cib>", section("resources").await?);
    Some(watched(&Configuration::new(xml::Document::parse(&text).ok()?)))
}

struct Link {
    watched: Watched,
    /// The last one that was found: a network manager may remove the addresses of a link that has lost its carrier.
    interface: String,
    damping: Damping,
}

struct Reporter {
    context: Context,
    node: String,
    /// By attribute. An address is missing until this host has had an interface for it.
    links: BTreeMap<String, Link>,
    /// By resource.
    returns: BTreeMap<String, Return>,
}

impl Reporter {
    async fn run(mut self, mut addresses: watch::Receiver<Vec<Watched>>) {
        let mut notifications = None;
        if addresses.changed().await.is_err() {
            return;
        }
        loop {
            let wanted = addresses.borrow_and_update().clone();
            notifications = match wanted.is_empty() {
                true => None,
                false => notifications.or_else(|| netlink::Notifications::open().ok()),
            };
            let deadline = self.update(&wanted).await;
            let is_published = self.publish().await.is_some();
            let deadline = deadline.into_iter().chain(self.follow_returns(&wanted).await).min();
            let is_set = self.links.values().any(|it| it.damping.value().is_some());
            let pauses = [
                deadline.map(|it| it.saturating_duration_since(Instant::now())),
                (is_set || !is_published).then_some(RECHECK),
                (self.is_returning() || notifications.is_none() && !wanted.is_empty()).then_some(POLL),
            ];
            let event = async {
                match &notifications {
                    Some(it) => it.next().await,
                    None => std::future::pending().await,
                }
            };
            tokio::select! {
                changed = addresses.changed() => if changed.is_err() { return },
                result = timeout(pauses.into_iter().flatten().min().unwrap_or(Duration::MAX), event) => {
                    if result.is_ok() {
                        sleep(PAUSE).await;
                    }
                }
            }
        }
    }

    fn is_returning(&self) -> bool {
        self.links.values().any(|it| it.damping.value() == Some(RETURNING))
    }

    /// Reads the links. Returns when a value may change without a notification.
    async fn update(&mut self, wanted: &[Watched]) -> Option<Instant> {
        self.links.retain(|_, it| wanted.contains(&it.watched));
        if wanted.is_empty() {
            return None;
        }
        // before the addresses are read, since a move ends before the cluster is idle
        let peers = if self.is_returning() { Peers::read(&self.context).await } else { None };
        let peers = peers.unwrap_or_default();
        let host = match agents::worker::run(netlink::read).await {
            Ok(host) => host,
            Err(error) => {
                tracing::warn!(%error, "cannot read the network interfaces");
                return Some(Instant::now() + RECHECK);
            }
        };
        let (now, mut deadlines) = (Instant::now(), Vec::new());
        for watched in wanted {
            let name = watched.attribute.clone();
            let known = || Some(self.links.get(&name)?.interface.clone());
            let Some(interface) = host.interface_for(watched).or_else(known) else { continue };
            let has_carrier = host.has_carrier(&interface);
            let before = self.links.get(&name).and_then(|it| it.damping.value());
            let role = peers.role(&name, host.has_address(watched.address));
            let link = self.links.entry(name).or_insert_with(|| Link {
                watched: watched.clone(),
                interface: String::new(),
                damping: Damping::new(has_carrier, now),
            });
            deadlines.extend(link.damping.update(has_carrier, role, now));
            let is_down = link.damping.value() == Some(DOWN);
            if is_down != (before == Some(DOWN)) {
                let severity = if is_down { Severity::Warning } else { Severity::Notice };
                self.context
                    .journal
                    .daemon(severity, cib::client_link::event(&interface, &watched.resource, !is_down));
            }
            link.interface = interface;
        }
        deadlines.into_iter().min()
    }

    /// Does what is due after the return of a link. Returns when more is due.
    async fn follow_returns(&mut self, wanted: &[Watched]) -> Option<Instant> {
        self.returns.retain(|id, _| wanted.iter().any(|it| it.resource == *id));
        if wanted.is_empty() {
            return None;
        }
        let host = agents::worker::run(netlink::read).await.ok()?;
        for watched in wanted {
            let (id, is_usable) = (&watched.resource, host.is_usable(watched));
            let state = self.returns.entry(id.clone()).or_default();
            let failed = match state.needs_failure(is_usable) {
                true => FailedStarts::read(&self.context, &self.node).await,
                false => None,
            };
            let due = state.update(is_usable, failed.as_ref().and_then(|it| it.of(id)), Instant::now());
            if due.announces && host.has_address(watched.address) {
                tokio::spawn(announce::announce(watched.address));
            }
            if let Some(failed) = failed.filter(|_| due.clears_start) {
                failed.clear(&self.context, id, &format!("the link of {id} is back")).await;
            }
        }
        self.returns.values().filter_map(Return::deadline).min()
    }

    /// Makes this node's attributes match. `None` if that has to be tried again.
    async fn publish(&self) -> Option<()> {
        let query = Request::QueryAttribute { name: None, node: Some(self.node.clone()) };
        let Reply::Attributes(mut present) = ask(&self.context, query).await? else { return None };
        present.retain(|it| it.name.starts_with(LINK_PREFIX));
        let wanted =
            BTreeMap::from_iter(self.links.iter().filter_map(|(name, it)| Some((name, it.damping.value()?))));
        let stale = present.iter().filter(|it| !wanted.contains_key(&it.name));
        let missing = wanted
            .iter()
            .filter(|(name, value)| !present.iter().any(|it| it.name == ***name && it.value == **value));
        let updates = stale
            .map(|it| AttributeUpdate::delete(&self.node, &it.name))
            .chain(missing.map(|(name, value)| AttributeUpdate::set(&self.node, name, value)));
        // all at once, since each answer takes a round of the ring
        let mut requests = tokio::task::JoinSet::new();
        for update in updates {
            let context = self.context.clone();
            requests.spawn(async move { ask(&context, Request::UpdateAttribute(update)).await });
        }
        let replies = requests.join_all().await;
        replies.iter().all(|it| !matches!(it, None | Some(Reply::Refused(_)))).then_some(())
    }
}
