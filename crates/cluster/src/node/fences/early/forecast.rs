//! How soon the loss of each member would be noticed, and why (rule 4.64.9).

use super::hurry::HAS_DLM;
use crate::failover::{FailoverStatus, Forecast};
use crate::fencing::power::{Power, PowerCheck, PowerLevel};
use crate::membership::NodeId;
use crate::node::Node;
use crate::ring::RingTimes;

/// Milliseconds that a hurried ring takes, about.
const HURRIED_RING: u64 = 250;

impl Node {
    pub(in crate::node) fn failover_status(&self) -> Option<FailoverStatus> {
        let times = self.hearing.times()?;
        let forecast = |id: NodeId| {
            let (noticed_after, reason) =
                self.forecast(id, times).unwrap_or_else(|why| (times.timeout(), why));
            let silent_for = self.hearing.silent_since(id).map(|since| self.now.monotonic - since);
            Forecast { node: self.name_of(id), noticed_after, reason, silent_for }
        };
        Some(FailoverStatus {
            times,
            forecasts: self.members.ids().map(forecast).collect(),
            silences: self.hearing.silences().clone(),
            losses: self.losses.finished(),
        })
    }

    /// The error says why it takes Corosync's whole timeout.
    fn forecast(&self, id: NodeId, times: RingTimes) -> Result<(u64, String), String> {
        if let Some(obstacle) = self.early_obstacle(times) {
            return Err(obstacle.to_owned());
        }
        let level = PowerLevel::of(&self.name_of(id), self.fencing.devices())?;
        let devices = level.ids().join("+");
        if self.fencing.early.is_refuted(id, &level) {
            return Err(format!("{devices} reported \"off\" for the running host, and is not trusted"));
        }
        let asker =
            self.askers(id, &level).next().ok_or_else(|| format!("no other node may use {devices}"))?;
        let is_current =
            |check: &&PowerCheck| check.proof == level.proof && self.members.run(id) == Some(&check.run);
        let check = self.fencing.early.checks.get(&(id, asker)).filter(is_current);
        let check = check.ok_or_else(|| format!("{devices} has not reported \"on\" yet"))?;
        let asker = self.name_of(asker);
        if check.power != Power::On {
            return Err(format!("{devices} failed or was too slow when {asker} asked for the status"));
        }
        if let Some(obstacle) = self.hurry_obstacle().or(self.hearing.dlm_runs.then_some(HAS_DLM)) {
            return Err(format!("{asker} queries {devices} meanwhile, but {obstacle}"));
        }
        let after = times.silence.unwrap_or(0) + check.took + HURRIED_RING;
        Ok((after.min(times.timeout()), format!("{asker} queries {devices} as soon as the host is silent")))
    }

    /// The complaint about a host's devices that said "off" while it ran.
    pub(in crate::node) fn refutation(&self, id: NodeId) -> Option<String> {
        let early = &self.fencing.early;
        early.checks.values().find(|check| check.target == id && check.power == Power::Off)?;
        let name = self.known_name(id);
        let level =
            PowerLevel::of(&name, self.fencing.devices()).ok().filter(|level| early.is_refuted(id, level))?;
        Some(format!(
            "{} reported that {name} is off while it was running, so fencing by it may do nothing: check the \
             plug or address, then run 'systole fence test {name}'",
            level.ids().join("+")
        ))
    }
}
