//! What a preview learns from the running cluster, besides its CIB.

use api::events::Data;
use api::{FenceDevice, Status};
use cluster_types::RegisteredDevice;
use view::preview::{Equipment, Trial};

/// Gives a trial the votes, the registered fence devices and the host checks.
pub fn inform(trial: &mut Trial, status: &Status) {
    let device =
        |FenceDevice { device: id, agent, parameters }| RegisteredDevice { id, agent, parameters }.device();
    let registered = status.registered.iter().cloned().map(device).collect();
    let quorum_delay = match status.quorum.as_ref().is_some_and(|it| it.device.is_some()) {
        true => host::votes::own_settings(status)
            .map_or(cluster_types::ring::DEFAULT_QUORUM_DEVICE_TIMEOUT, |it| it.device_timeout),
        false => 0,
    };
    trial.set_checks(status.checks.clone().unwrap_or_default());
    trial.set_live(host::votes::of_status(status), Equipment { registered, quorum_delay });
}

/// Gives a trial the durations in these events, the newest last. Only they have those of notifications.
pub fn measure<'e>(trial: &mut Trial, events: impl DoubleEndedIterator<Item = &'e api::Event>) {
    for event in events.rev() {
        let Data::Operation(it) = Data::of(event) else { continue };
        if let Some(time) = it.executed_ms.filter(|_| !it.has_failed && it.action != "monitor") {
            trial.add_measured(it.instance, it.action, time);
        }
    }
}
