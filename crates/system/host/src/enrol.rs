//! Hosts that are taken in by a password instead of an invitation, as `pcs host auth` does it. The password goes once,
//! encrypted, to PAM on the host that has it, and is kept nowhere.

use std::io;

use crate::fleet::{self, Fleet, Met, Trouble};
use crate::identity::Identity;
use crate::login::Login;
use crate::wire::{Answer, Meeting, Request};
use crate::{Places, Secret};

/// A host that is to be known.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Candidate {
    pub name: String,
    /// As the user gave it, if so.
    pub address: Option<String>,
    pub port: u16,
    pub state: State,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum State {
    /// It is this host.
    Own,
    /// It is one of the known hosts already, and answers.
    Known,
    New(Met),
    Unreachable(Trouble),
}

/// Looks who is there, without telling anybody anything.
pub fn look(fleet: &Fleet, name: &str, address: Option<&str>, port: u16) -> Candidate {
    let place = address.unwrap_or(name);
    let candidate =
        |state| Candidate { name: name.to_owned(), address: address.map(str::to_owned), port, state };
    if crate::facts::resolve(place).is_own {
        return candidate(State::Own);
    }
    if answers(fleet, name) {
        return candidate(State::Known);
    }
    match fleet::look(place, port) {
        Ok(met) => candidate(State::New(met)),
        Err(trouble) => candidate(State::Unreachable(trouble)),
    }
}

fn answers(fleet: &Fleet, name: &str) -> bool {
    name != fleet.identity().name && fleet.ask(name, &Request::Check { addresses: Vec::new() }).is_ok()
}

/// Gives this host the name that it has among the candidates, and the address that leads to the others.
fn settle(places: &Places, candidates: &[Candidate]) -> io::Result<()> {
    let met = candidates.iter().find_map(|candidate| match &candidate.state {
        State::New(met) => Some(met.own_address.to_string()),
        _ => None,
    });
    let own = candidates.iter().find(|candidate| candidate.state == State::Own);
    Identity::change(places, |identity| {
        let known = identity.hosts().get(&identity.name).map(|host| host.address.clone());
        let given = own.and_then(|own| own.address.clone());
        let name = own.map_or_else(|| identity.name.clone(), |own| own.name.clone());
        identity.settle(&name, &given.or(met).or(known).unwrap_or_else(|| name.clone()))
    })
    .map(drop)
}

/// Takes one in.
fn admit(places: &Places, candidate: &Candidate, user: &str, password: &Secret) -> Result<(), Trouble> {
    let State::New(met) = &candidate.state else { return Ok(()) };
    let broken = |error: io::Error| Trouble::Broken(error.to_string());
    let identity = Identity::load(places).map_err(broken)?;
    let meeting = Meeting {
        caller: identity.name,
        is_node: !crate::facts::nodes(places).is_empty(),
        trust: identity.trust,
        name: candidate.name.clone(),
        address: candidate.address.clone().unwrap_or_else(|| met.address.to_string()),
    };
    let request = Request::Adopt { user: user.to_owned(), password: password.clone(), meeting };
    let place = candidate.address.as_ref().unwrap_or(&candidate.name);
    let answer = fleet::first_contact(place, candidate.port, &met.fingerprint, &request)?;
    Identity::change(places, |identity| take(identity, answer)).map(drop).map_err(broken)
}

pub(crate) fn take(identity: &mut Identity, answer: Answer) -> io::Result<()> {
    match answer {
        Answer::Hosts(hosts) => identity.merge(&hosts),
        // it is a node of a cluster, whose hosts this one belongs to now
        Answer::Trust(trust) => identity.adopt(trust, &identity.name.clone()),
        _ => Ok(()),
    }
}

/// Takes all in; asks for what `login` lacks if one is new. Gives a result for each.
pub fn admit_all(
    places: &Places,
    candidates: &[Candidate],
    login: &Login,
) -> io::Result<Vec<Result<(), Trouble>>> {
    let is_any_new = candidates.iter().any(|candidate| matches!(candidate.state, State::New(_)));
    let (user, password) =
        if is_any_new { login.complete(&fingerprints(candidates))? } else { Default::default() };
    settle(places, candidates)?;
    let one = |candidate: &Candidate| match &candidate.state {
        State::Unreachable(trouble) => Err(trouble.clone()),
        // it has come together with an earlier one
        State::New(_) if Fleet::open(places).is_ok_and(|fleet| answers(&fleet, &candidate.name)) => Ok(()),
        _ => admit(places, candidate, &user, &password),
    };
    let results = candidates.iter().map(one).collect();
    fleet::spread(places)?;
    Ok(results)
}

fn fingerprints(candidates: &[Candidate]) -> String {
    let line = |candidate: &Candidate| match &candidate.state {
        State::New(met) => {
            Some(format!("{} ({}) has the fingerprint {}\n", candidate.name, met.address, met.fingerprint))
        }
        _ => None,
    };
    candidates.iter().filter_map(line).collect()
}
