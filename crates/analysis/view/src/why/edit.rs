//! What a remedy changes in the XML of a configuration, so that it can be checked and previewed like an administrator's change.

use change::Configuration;
use cluster_types::fencing::race::TIE_BREAKER;

use super::remedy::{Remedy, Target};

impl Target for Configuration {
    fn take(&mut self, remedy: &Remedy) -> Option<()> {
        let configuration = self;
        let pair = |name: &str, value: &String| [(name.to_owned(), value.clone())];
        let mut constraint = |tag, values: &[(&str, &str)]| {
            let (section, id) = (
                configuration.section_or_new("constraints"),
                configuration.free_id(&format!("{tag}-{}", values[0].1)),
            );
            configuration.append(section, tag, &[&[("id", &*id)], values].concat());
        };
        match remedy {
            Remedy::Colocate(dependent, primary) => constraint(
                "rsc_colocation",
                &[("rsc", dependent), ("with-rsc", primary), ("score", "INFINITY")],
            ),
            Remedy::Follow { user, provider, promoted, colocate, order } => {
                let (role, action) = if *promoted { ("Promoted", "promote") } else { ("Started", "start") };
                if *colocate {
                    constraint(
                        "rsc_colocation",
                        &[
                            ("rsc", user),
                            ("with-rsc", provider),
                            ("with-rsc-role", role),
                            ("score", "INFINITY"),
                        ],
                    );
                }
                if *order {
                    constraint(
                        "rsc_order",
                        &[
                            ("then", user),
                            ("then-action", "start"),
                            ("first", provider),
                            ("first-action", action),
                        ],
                    );
                }
            }
            Remedy::Option { name, value } => {
                let section = configuration.section_or_new("crm_config");
                configuration.set_values(
                    section,
                    "cluster_property_set",
                    cib::nvpair::BOOTSTRAP_OPTIONS,
                    &pair(name, value),
                );
            }
            Remedy::ResourceDefault(name, value) => {
                let section = configuration.section_or_new("rsc_defaults");
                configuration.set_values(
                    section,
                    "meta_attributes",
                    "rsc_defaults-meta_attributes",
                    &pair(name, value),
                );
            }
            Remedy::Meta(id, name, value) => {
                configuration.set_meta(configuration.resource(id)?, &pair(name, value))
            }
            Remedy::TieBreaker => configuration.take(&Remedy::option(TIE_BREAKER, "true"))?,
            Remedy::AddOperation(id, action, values) => {
                let operations = configuration.child_or_new(configuration.resource(id)?, "operations");
                let own = configuration.free_id(&format!("{id}-{action}"));
                let values = values.iter().map(|(name, value)| (*name, &**value));
                configuration.append(
                    operations,
                    "op",
                    &Vec::from_iter([("id", &*own), ("name", action)].into_iter().chain(values)),
                );
            }
            Remedy::Attribute { id, name, value, .. } => {
                configuration.document.set_attribute(configuration.by_id(id)?, name, value)
            }
            Remedy::RemoveConstraint { constraint: id, .. } | Remedy::RemoveRule(id) => {
                configuration.document.remove(configuration.by_id(id)?)
            }
            _ => return None,
        }
        Some(())
    }
}
