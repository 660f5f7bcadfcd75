//! The advice of `systole doctor` about the configuration. Each fix is tried on a copy before it is offered.

use std::collections::{BTreeMap, BTreeSet};

use change::Configuration;
use cib::iso8601::Clock;

use super::{Advice, Remedy, Topic, experiments, fencing, hazards, placement};
use crate::health::subjects::{ACCEPTED, Subjects};
use crate::preview::Trial;
use crate::why::Risk;

/// Fixes are tried together by topic. If that fails, so many of them are tried alone.
const SINGLE_TRIALS: usize = 20;

/// What a fix has done on the copy.
struct Effect {
    is_cured: bool,
    stopped: Vec<String>,
    interrupts: bool,
}

/// The advice of these topics, each with the risk of its fix.
pub fn tried(
    configuration: &Configuration,
    now: Clock,
    is_wanted: impl Fn(Topic) -> bool,
) -> Vec<(Advice, Risk)> {
    let mut by_topic: BTreeMap<Topic, Vec<Advice>> = BTreeMap::new();
    for it in untried(configuration, now, &is_wanted)
        .into_iter()
        .filter(|it| is_wanted(it.topic) && !is_accepted(configuration, it))
    {
        by_topic.entry(it.topic).or_default().push(it);
    }
    let mut found = Vec::new();
    for (topic, all) in by_topic {
        let (manual, all): (Vec<_>, Vec<_>) =
            all.into_iter().partition(|it| matches!(it.fix, Remedy::Steps(_)));
        found.extend(manual.into_iter().map(|it| (it, usual_risk(topic))));
        let together = (all.len() > 1).then(|| try_out(configuration, now, &all));
        if together.is_some_and(|it| {
            it.is_cured && it.stopped.is_empty() && (!it.interrupts || usual_risk(topic) != Risk::Safe)
        }) {
            found.extend(all.into_iter().map(|it| (it, usual_risk(topic))));
            continue;
        }
        for (index, it) in all.into_iter().enumerate() {
            let effect =
                (index < SINGLE_TRIALS).then(|| try_out(configuration, now, std::slice::from_ref(&it)));
            found.extend(judged(it, effect));
        }
    }
    found
}

/// Topics that take further runs of the scheduler are left out unless they are wanted.
fn untried(configuration: &Configuration, now: Clock, is_wanted: &dyn Fn(Topic) -> bool) -> Vec<Advice> {
    let is_over = |constraint| super::is_over(configuration.document.element(constraint), now.now);
    let (cib, _) = cib::Cib::from_document(&configuration.document);
    let mut all = super::advice(configuration, is_over);
    all.extend(fencing::advice(configuration, &cib, now));
    let mut model = scheduler::plan(&cib, now, scheduler::model::PlanOptions::default()).model;
    all.extend(placement::advice(&model));
    if hazards::TOPICS.into_iter().any(is_wanted) {
        let subjects = Subjects::of(&model);
        all.extend(hazards::with_lesser(&mut model, &subjects, now));
    }
    if is_wanted(Topic::MovesBack) {
        all.extend(experiments::moves_back(configuration, &model, now));
    }
    if is_wanted(Topic::ApartThoughOrdered) {
        let mut apart = experiments::apart_though_ordered(&model, now);
        apart.retain(|it| !all.iter().any(|other| includes(&other.fix, &it.fix)));
        all.extend(apart);
    }
    all
}

/// Whether the fix for a resource's storage adds this colocation too.
fn includes(fix: &Remedy, colocation: &Remedy) -> bool {
    matches!(
        (fix, colocation),
        (Remedy::Follow { user, provider, colocate: true, .. }, Remedy::Colocate(dependent, primary))
            if user == dependent && provider == primary
    )
}

fn is_accepted(configuration: &Configuration, advice: &Advice) -> bool {
    let (resource, number) = (
        advice.resource.as_deref().and_then(|it| configuration.resource(it)),
        advice.topic.number().to_string(),
    );
    let mut around = std::iter::successors(resource, |it| configuration.container(*it));
    around.any(|it| {
        configuration.meta(it, ACCEPTED).is_some_and(|list| list.split([' ', ',']).any(|it| it == number))
    })
}

fn try_out(configuration: &Configuration, now: Clock, all: &[Advice]) -> Effect {
    let mut changed = configuration.clone();
    let is_applied = all.iter().all(|it| it.fix.apply(&mut changed));
    let mut trial = Trial::new(configuration.document.clone(), now);
    trial.replace(changed.document);
    trial.settle();
    let subjects = BTreeSet::from_iter(all.iter().map(|it| (it.topic, &it.what)));
    let left = untried(&Configuration::new(trial.document().clone()), now, &|topic| {
        all.iter().any(|it| it.topic == topic)
    });
    let preview = trial.finish();
    let touched = || preview.services.iter().filter(|it| !it.anyway && !it.is_fence_device);
    Effect {
        is_cured: is_applied && left.iter().all(|it| !subjects.contains(&(it.topic, &it.what))),
        stopped: touched()
            .filter(|it| !it.before.is_empty() && it.after.is_empty())
            .map(|it| it.resource.clone())
            .collect(),
        interrupts: touched().any(|it| it.interruption.is_some()) || !preview.fenced.is_empty(),
    }
}

/// `None` if the trial shows that the configuration is meant to be so.
fn judged(advice: Advice, effect: Option<Effect>) -> Option<(Advice, Risk)> {
    let is_guess =
        matches!(advice.topic, Topic::ApartThoughOrdered | Topic::OutweighedColocation | Topic::LoneAddress);
    let without_command =
        |text: String| Some((Advice { fix: Remedy::Steps(text), ..advice.clone() }, Risk::Safe));
    match effect {
        None => without_command(
            "fix the other findings of this number first; 'systole doctor' then tries a fix for this one"
                .to_owned(),
        ),
        Some(it) if is_guess && (!it.is_cured || !it.stopped.is_empty()) => None,
        Some(it) if !it.stopped.is_empty() => without_command(format!(
            "the usual fix would stop {}: preview your own with --dry-run",
            it.stopped.join(", ")
        )),
        Some(it) if !it.is_cured => without_command(
            "the usual fix has no effect here: look for a rule or another set that overrides it".to_owned(),
        ),
        Some(it) => {
            let risk =
                usual_risk(advice.topic).max(if it.interrupts { Risk::Interrupts } else { Risk::Safe });
            Some((advice, risk))
        }
    }
}

/// A trial shows only what a fix does now. These can also interrupt something later.
fn usual_risk(topic: Topic) -> Risk {
    match topic {
        Topic::LeftPromotionBan => Risk::DataLoss,
        Topic::SplitBrain
        | Topic::WatchdogWithoutQuorum
        | Topic::LeftByMove
        | Topic::ApartThoughOrdered
        | Topic::OutweighedColocation
        | Topic::LoneAddress
        | Topic::DiskTwice
        | Topic::AwayFromStorage
        | Topic::WithoutDlm => Risk::Interrupts,
        Topic::FenceRace
        | Topic::OnlyBmc
        | Topic::SameMachine
        | Topic::UnusedPriorityDelay
        | Topic::Unwatched
        | Topic::PromotedUnwatched
        | Topic::ShortTimeout
        | Topic::MovesBack
        | Topic::DrbdWithoutNotify
        | Topic::BeforeStorage
        | Topic::UnknownDevice
        | Topic::MountBeforePromotion => Risk::Safe,
    }
}
