//! Waits for the resources of a disk.

use commands::Problem;
use commands::watch::Watch;

use super::refusal;

/// Forgets the failures of a primitive, so that a repeated command gets a new start.
pub fn retry(watch: &mut Watch<'_>, id: &str) -> Result<(), Problem> {
    let now = watch.idle()?;
    now.survey
        .fail_counts
        .iter()
        .filter(|it| cib::base_name(&it.resource) == id)
        .for_each(|it| super::clean_up(id, &it.node));
    Ok(())
}

/// Waits until a primitive serves on this node.
pub fn until_serving(watch: &mut Watch<'_>, id: &str, node: &str) -> Result<(), Problem> {
    let hosts = commands::service::until_up(watch, id, &[id.to_owned()])?;
    match hosts.iter().any(|it| it == node) {
        true => Ok(()),
        false => Err(refusal(format!("{id} is not running on {node}: 'systole why {id}' shows why"))),
    }
}
