//! The guards of a host that joins or leaves a cluster. In between, its daemon keeps them.

use std::io;

use api::UnitAction;
use change::Configuration;
use change::unit_settings::UnitSettings;
use platform::unit::Unit;
use platform::unit_guard::{self, Guards};

use crate::Places;
use crate::wire::{Answer, WARNING};

fn guards(places: &Places) -> Guards {
    Guards::below(&places.at("/"))
}

fn answer(warnings: &[String]) -> Answer {
    match warnings {
        [] => Answer::Done,
        _ => Answer::Note(String::from_iter(warnings.iter().map(|it| format!("{WARNING}{it}\n")))),
    }
}

/// The units that this host's stored configuration guards.
pub(crate) fn configured(places: &Places) -> Vec<String> {
    let text = std::fs::read_to_string(places.cib().join("cib.xml")).unwrap_or_default();
    let all =
        xml::Document::parse(&text).map(|it| UnitSettings::all(&Configuration::new(it))).unwrap_or_default();
    all.into_iter().filter(UnitSettings::is_guarded).map(|it| it.unit).collect()
}

/// A new node may boot before its daemon has ever run. A failure only warns, because that daemon tries again.
pub(super) fn install(places: &Places, units: &[String]) -> Answer {
    let guards = guards(places);
    let install = |unit: &str| -> io::Result<Option<String>> {
        let unit = Unit::inspect(&super::unit::full_name(unit)?)?;
        let name = unit.name();
        guards.install(name)?;
        if unit.is_enabled() {
            super::unit::perform(name, UnitAction::Disable)?;
        }
        let is_stray = unit.is_active() && !guards.has_permit(name);
        Ok(is_stray.then(|| {
            format!("{name} is running here: the cluster treats that as a second copy, unless it is cloned or unmanaged")
        }))
    };
    let warning =
        |unit: &String| install(unit).unwrap_or_else(|error| Some(format!("cannot guard {unit}: {error}")));
    reloaded(units.iter().filter_map(warning).collect())
}

/// The host no longer runs the cluster's resources.
pub(super) fn release(places: &Places) -> Answer {
    let guards = guards(places);
    let kept = |unit: &String| {
        let text = guards.release(unit).err()?;
        Some(format!(
            "{text}: to let it start without the cluster, run '{}' there",
            unit_guard::removal_command(unit)
        ))
    };
    match &guards.installed()[..] {
        [] => Answer::Done,
        units => reloaded(units.iter().filter_map(kept).collect()),
    }
}

fn reloaded(mut warnings: Vec<String>) -> Answer {
    warnings
        .extend(unit_guard::reload().err().map(|it| format!("'systemctl daemon-reload' has failed: {it}")));
    answer(&warnings)
}
