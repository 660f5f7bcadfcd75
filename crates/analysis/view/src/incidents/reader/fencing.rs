//! A fencing belongs to the failure that led to it, or else is an incident of its own.

use super::nodes::State;
use super::{MEMORY, Reader};
use crate::incidents::copies::End;
use crate::incidents::record::{Change, Verb};
use crate::incidents::words::{self, Predicate};
use crate::incidents::{Kind, advice};
use crate::preview::duration;

impl<'r> Reader<'r> {
    pub(super) fn fencing_decided(&mut self, change: &'r Change) -> usize {
        let target = change.nodes().0;
        let index = self.cause_of_fencing(target, self.blamed(change), &change.reason);
        self.node(target).fencing_decided = Some(index);
        // no membership shows since when a remote or guest node is gone
        if self.context.remotes.contains(target) {
            self.copies.lose(target, End::possible(None, self.now, Some(index)));
        }
        index
    }

    fn cause_of_fencing(&mut self, target: &'r str, blamed: Option<usize>, reason: &str) -> usize {
        let node = *self.node(target);
        let change = Change { verb: Verb::Fence, from: target.to_owned(), ..Change::default() };
        let stop = node.failed_stop.filter(|it| self.recent.contains(&it.1));
        let returned = node.incident.filter(|it| self.recent.contains(it));
        let candidates = [
            self.trouble(target),
            blamed,
            stop.map(|it| it.1),
            returned,
            self.best_link(&change).map(|it| it.1),
        ];
        if let Some(index) = candidates.into_iter().flatten().find(|it| self.causes[*it].incident.failure) {
            self.advise(
                index,
                stop.filter(|it| it.1 == index).map(|it| advice::of_fencing_after_stop(it.0, target)),
            );
            return index;
        }
        if node.state == State::Unseen {
            let index = self.begin_for(target, Predicate::Missing, Some(node.gone_ms));
            self.depart(target, State::Lost, index, Some(node.gone_ms));
            self.copies.lose(target, End::possible(Some(node.gone_ms), self.now, Some(index)));
            return index;
        }
        if node.state == State::Left && !reason.is_empty() {
            let title = format!("{target} was shut down, and the cluster decided to fence it ({reason})");
            let index = self.begin(Kind::Shutdown, &title, None, Some(target));
            self.causes[index].incident.failure = true;
            return index;
        }
        let title = match reason {
            "" => format!("fencing of {target}; {}", words::UNKNOWN),
            reason => format!("the cluster decided to fence {target} ({reason})"),
        };
        self.begin(Kind::Fencing, &title, None, Some(target))
    }

    pub(super) fn fence_requested(&mut self, target: &'r str, by: Option<&str>, reason: &str) {
        let node = *self.node(target);
        if node.fencing.is_some() {
            return;
        }
        let request = by.map(|by| format!("fencing of {target} was requested{}", words::part(" by ", by)));
        let index = match (request, node.incident.filter(|_| node.state == State::Lost)) {
            (Some(text), Some(loss)) => {
                self.step(loss, &text, false);
                loss
            }
            (Some(text), None) => self.begin(Kind::Fencing, &text, None, Some(target)),
            (None, _) => self.cause_of_fencing(target, None, reason),
        };
        self.node(target).fencing = Some((self.now, index));
    }

    pub(super) fn fenced(&mut self, target: &'r str, device: &str, executor: &str, earliest: u64) {
        let node = *self.node(target);
        // each of several requests for one fencing reports its result
        if node.state == State::Fenced
            && node.fencing.is_none()
            && self.now.saturating_sub(node.gone_ms) < MEMORY
        {
            return;
        }
        let (index, requested) = (
            self.cause_of_fencing(target, None, ""),
            node.fencing.map(|it| it.0).filter(|it| *it < self.now),
        );
        let when = match requested {
            _ if earliest < self.now && device.is_empty() && executor.is_empty() => {
                " by now; the exact time is unknown".to_owned()
            }
            Some(since) => format!(" in {}", duration(self.now.saturating_sub(since))),
            None => String::new(),
        };
        self.step(index, &(words::fenced(target, device, executor) + &when), false);
        let last_seen = requested.or((earliest < self.now).then_some(earliest));
        self.copies.lose(target, End::certain(last_seen, self.now, Some(index)));
        self.depart(target, State::Fenced, index, last_seen);
        let node = self.node(target);
        (node.fencing, node.fencing_decided) = (None, None);
    }

    pub(super) fn fence_failed(&mut self, target: &'r str, reason: &str) {
        let index = self.cause_of_fencing(target, None, "");
        self.step(index, &words::fence_failed(target, reason), true);
        self.advise(index, [advice::of_failed_fencing(target)]);
        let node = self.node(target);
        (node.fencing, node.incident) = (None, Some(index));
    }
}
