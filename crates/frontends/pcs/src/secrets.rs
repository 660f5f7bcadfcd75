//! `--show-secrets`: the values that `cibsecret` keeps outside the CIB.

use change::Configuration;
use xml::NodeId;

/// Puts the secret parameters below these elements into this copy of the CIB, and warns of those that cannot be read.
pub fn reveal(cib: &mut Configuration, shown: &[NodeId]) {
    for pair in Vec::from_iter(shown.iter().flat_map(|it| cib.descendants(*it))) {
        if cib.attribute(pair, "value") != api::STASHED {
            continue;
        }
        let owner = cib.document.element(pair).parent().and_then(|set| set.parent()?.attr("id"));
        let (resource, name) = (owner.unwrap_or_default(), cib.attribute(pair, "name"));
        let ended = commands::own::ask("cibsecret", &["--no-cib", "get", "--", resource, name]);
        match ended.code {
            0 => cib.document.set_attribute(pair, "value", ended.stdout.trim_end_matches('\n')),
            _ => eprintln!("Warning: {}", commands::plain(ended.stderr.trim_end())),
        }
    }
}
