//! Hosts that come to trust each other, by an invitation or a password.

use super::{admission, denied};
use crate::fleet::{self, Fleet};
use crate::hosts::{Host, Hosts};
use crate::identity::{Identity, Trust};
use crate::invitation::{Invalid, redeem};
use crate::wire::{Answer, Meeting, Reason, Refusal, Reply, Request};
use crate::{Places, Secret, facts, now, pam};

pub fn enter(places: &Places, secret: &Secret, name: &str, host: Host) -> Reply {
    check_name(name)?;
    let hosts = Identity::load(places)?.trust.hosts;
    if hosts.get(name).is_some_and(|known| known.key != host.key) {
        return Err(denied(format!(
            "another host is called {name} here. If that one was reinstalled, run 'systole host forget {name}' \
             on a member first; otherwise give this one a unique name"
        )));
    }
    redeem(places, secret, &host.key)?.map_err(refusal)?;
    admit(places, name, host)
        .inspect(|_| record(places, &format!("host {name} is now trusted, by an invitation")))
}

/// Does not use it up.
pub(super) fn check_invitation(places: &Places, secret: &Secret, key: &str) -> Result<(), Refusal> {
    crate::invitation::check(places, secret, key)?.map_err(refusal)
}

fn refusal(why: Invalid) -> Refusal {
    denied(match why {
        Invalid::Unknown => "this invitation is not known here",
        Invalid::Expired => "this invitation has expired: 'systole host invite' on a member prints a new one",
        Invalid::Used => {
            "this invitation was used by another host: 'systole host invite' on a member prints a new one"
        }
    })
}

/// Makes a host one of the known ones, here and on the others.
fn admit(places: &Places, name: &str, host: Host) -> Reply {
    let identity = Identity::change(places, |identity| {
        identity.trust.hosts.add(name, host);
        Ok(())
    })?;
    fleet::spread(places)?;
    Ok(Answer::Trust(identity.trust))
}

/// Takes over what another host's list knows better.
pub fn merge(places: &Places, hosts: &Hosts) -> Reply {
    let before = Identity::load(places)?.trust.hosts;
    let after = Identity::change(places, |identity| identity.merge(hosts))?.trust.hosts;
    for (name, _) in after.members().filter(|(_, host)| before.owner(&host.key).is_none()) {
        record(places, &format!("host {name} is now trusted, through another host"));
    }
    Ok(Answer::Hosts(after))
}

/// Adds an event if the cluster runs here. The log of this service has each request in any case.
fn record(places: &Places, text: &str) {
    let recorded = client::Client::connect_once(places.socket()).and_then(|mut client| {
        client.set_timeout(std::time::Duration::from_secs(5));
        client.record_notice(text)
    });
    if let Err(error) = recorded {
        tracing::debug!(%error, "no event was recorded");
    }
}

pub fn log_in(places: &Places, user: &str, password: &Secret, meeting: Meeting) -> Reply {
    let (caller, user) =
        (meeting.caller.clone(), cib::acl::User { name: user.to_owned(), groups: pam::groups(user) });
    check_name(&caller)?;
    check_password(&user.name, &user.groups, password)?;
    if let Err(why) = admission::check(places, &user) {
        record(places, &format!("a login from host {caller} was refused: {why}"));
        return Err(denied(why));
    }
    meet(places, meeting).inspect(|_| {
        record(places, &format!("host {caller} is now trusted, by the password of {}", user.name))
    })
}

fn check_password(user: &str, groups: &[String], password: &Secret) -> Result<(), Refusal> {
    if user != "root" && groups.iter().all(|group| group != "haclient") {
        return Err(denied(format!("user {user} is not in the group haclient there")));
    }
    pam::check(user, password).map_err(|why| match pam::has_password(user) {
        true => denied(format!("wrong user name or password ({why})")),
        false => denied(format!("user {user} has no password there: 'passwd {user}' on that host sets one")),
    })
}

/// After a login. Usually this host goes over to the caller's hosts, but a node is never parted from its cluster that way
/// (rule 6.21.5).
pub fn meet(places: &Places, meeting: Meeting) -> Reply {
    let Meeting { caller, is_node, mut trust, name, address } = meeting;
    check_name(&name).and(check_name(&caller))?;
    let (own, nodes) = (Identity::load(places)?, facts::nodes(places));
    let (is_same, is_alone) = (own.trust.authority == trust.authority, trust.hosts.names().len() == 1);
    let is_member = nodes.contains(&own.name) && caller != own.name;
    let caller_comes = match nodes.contains(&caller) {
        // it was reinstalled
        true => is_alone && !is_same && !own.others().is_empty(),
        false => is_alone || is_same || !is_node,
    };
    let entry = trust
        .hosts
        .get(&caller)
        .ok_or_else(|| denied(format!("{caller} is missing from its own host list")))?;
    let entry = Host { changed: now(), ..entry.clone() };
    if is_member && caller_comes {
        return admit(places, &caller, entry);
    }
    if is_same {
        trust.hosts.merge(own.hosts());
        trust.hosts.add(&caller, entry);
    } else if is_member && !nodes.contains(&caller) {
        unite(places, &mut trust, &nodes)?;
    }
    let identity = Identity::change(places, |identity| {
        identity.adopt(trust, &name)?;
        identity.settle(&name, &address)
    })?;
    Ok(Answer::Hosts(identity.trust.hosts))
}

/// Takes the hosts of this cluster along to those of another one.
fn unite(places: &Places, trust: &mut Trust, nodes: &[String]) -> Result<(), Refusal> {
    let fleet = Fleet::open(places)?;
    for (name, host) in fleet.identity().hosts().members() {
        if trust.hosts.get(name).is_some_and(|other| other.key != host.key) {
            return Err(Refusal::new(Reason::Failed, format!("both clusters have a host called {name}")));
        }
        trust.hosts.add(name, host.clone());
    }
    for request in [Request::Check { addresses: Vec::new() }, Request::Unite(trust.clone())] {
        let mut answers = fleet.ask_all(&fleet.identity().others(), &request).into_iter();
        if let Some((node, Err(trouble))) =
            answers.find(|(host, answer)| nodes.contains(host) && answer.is_err())
        {
            return Err(Refusal::new(
                Reason::Failed,
                format!("all nodes of its cluster must answer; {node}: {trouble}"),
            ));
        }
    }
    Ok(())
}

/// Names stand in Corosync's configuration and in logs.
pub fn check_name(name: &str) -> Result<(), Refusal> {
    let is_fine = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
    match !name.is_empty() && name.len() <= 255 && name.chars().all(is_fine) && !name.starts_with('-') {
        true => Ok(()),
        false => Err(denied(format!("{name:?} is not a valid host name"))),
    }
}
