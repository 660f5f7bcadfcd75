//! How soon the loss of each member would be noticed, and why (rule 4.64.9).

use super::hurry::{HAS_DLM, hurry_obstacle};
use super::{Early, askers, early_obstacle};
use crate::NodeId;
use crate::context::Context;
use crate::failover::{FailoverStatus, Forecast};
use crate::fencing::devices::Devices;
use crate::fencing::hearing::Hearing;
use crate::fencing::power::{Power, PowerCheck, PowerLevel};
use crate::ring::RingTimes;

/// Milliseconds that a hurried ring takes, about.
const HURRIED_RING: u64 = 250;

impl Early {
    pub fn failover_status(
        &self,
        hearing: &Hearing,
        devices: &Devices,
        cx: &Context,
    ) -> Option<FailoverStatus> {
        let times = hearing.times()?;
        let forecast = |id: NodeId| {
            let (noticed_after, reason) =
                self.forecast(id, times, hearing, devices, cx).unwrap_or_else(|why| (times.timeout(), why));
            let silent_for = hearing.silent_since(id).map(|since| cx.now.monotonic - since);
            Forecast { node: cx.name_of(id), noticed_after, reason, silent_for }
        };
        Some(FailoverStatus {
            times,
            forecasts: cx.members().ids().map(forecast).collect(),
            silences: hearing.silences().clone(),
            losses: cx.output.finished_losses(),
        })
    }

    /// The error says why it takes Corosync's whole timeout.
    fn forecast(
        &self,
        id: NodeId,
        times: RingTimes,
        hearing: &Hearing,
        devices: &Devices,
        cx: &Context,
    ) -> Result<(u64, String), String> {
        if let Some(obstacle) = early_obstacle(times, cx) {
            return Err(obstacle.to_owned());
        }
        let level = PowerLevel::of(&cx.name_of(id), devices)?;
        let devices = level.ids().join("+");
        if self.is_refuted(id, &level) {
            return Err(format!("{devices} reported \"off\" for the running host, and is not trusted"));
        }
        let asker = askers(id, &level, hearing, cx)
            .next()
            .ok_or_else(|| format!("no other node may use {devices}"))?;
        let is_current =
            |check: &&PowerCheck| check.proof == level.proof && cx.members().run(id) == Some(&check.run);
        let check = self.checks.get(&(id, asker)).filter(is_current);
        let check = check.ok_or_else(|| format!("{devices} has not reported \"on\" yet"))?;
        let asker = cx.name_of(asker);
        if check.power != Power::On {
            return Err(format!("{devices} failed or was too slow when {asker} asked for the status"));
        }
        if let Some(obstacle) = hurry_obstacle(cx).or(hearing.dlm_runs.then_some(HAS_DLM)) {
            return Err(format!("{asker} queries {devices} meanwhile, but {obstacle}"));
        }
        let after = times.silence.unwrap_or(0) + check.took + HURRIED_RING;
        Ok((after.min(times.timeout()), format!("{asker} queries {devices} as soon as the host is silent")))
    }

    /// The complaint about a host's devices that said "off" while it ran.
    pub fn refutation(&self, id: NodeId, devices: &Devices, cx: &Context) -> Option<String> {
        self.checks.values().find(|check| check.target == id && check.power == Power::Off)?;
        let name = cx.known_name(id);
        let level = PowerLevel::of(&name, devices).ok().filter(|level| self.is_refuted(id, level))?;
        Some(format!(
            "{} reported that {name} is off while it was running, so fencing by it may do nothing: check the \
             plug or address, then run 'systole fence test {name}'",
            level.ids().join("+")
        ))
    }
}
