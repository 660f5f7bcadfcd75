//! A remedy as data, so that the printed command and the change that was tried on a copy are the same.

use change::Configuration;

/// One change of the configuration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Fix {
    /// Work that no single command does.
    Manual(String),
    Property(&'static str, String),
    ResourceDefault(&'static str, String),
    /// A resource, and one of its meta attributes.
    Meta(String, &'static str, String),
    /// A fence device, and one of its parameters.
    Device(String, &'static str, String),
    /// A resource, the operation's name, and its other attributes.
    AddOperation(String, String, Vec<(&'static str, String)>),
    /// One attribute of an element, by tag and id. `pcs resource update` would reset the others.
    Attribute {
        tag: &'static str,
        id: String,
        name: &'static str,
        value: String,
    },
    RemoveConstraint(String),
    /// The dependent resource and its primary.
    Colocate(String, String),
    /// The second starts after the promotion of the first.
    AfterPromotion(String, String),
}

impl Fix {
    pub fn command(&self) -> String {
        match self {
            Fix::Manual(text) => text.clone(),
            Fix::Property(name, value) => format!("pcs property set {name}={value}"),
            Fix::ResourceDefault(name, value) => format!("pcs resource defaults update {name}={value}"),
            Fix::Meta(id, name, value) => format!("pcs resource meta {id} {name}={value}"),
            Fix::Device(id, name, value) => format!("pcs stonith update {id} {name}={value}"),
            Fix::AddOperation(id, action, values) => {
                let values = String::from_iter(values.iter().map(|(name, value)| format!(" {name}={value}")));
                format!("pcs resource op add {id} {action}{values}")
            }
            Fix::Attribute { tag, id, name, value } => {
                format!("cibadmin --modify --xml-text '<{tag} id=\"{id}\" {name}=\"{value}\"/>'")
            }
            Fix::RemoveConstraint(id) => format!("pcs constraint delete {id}"),
            Fix::Colocate(dependent, primary) => {
                format!("pcs constraint colocation add {dependent} with {primary}")
            }
            Fix::AfterPromotion(first, then) => {
                format!("pcs constraint order promote {first} then start {then}")
            }
        }
    }

    /// Does what the command does. `None` if its object is missing, or there is no command.
    pub fn apply(&self, configuration: &mut Configuration) -> Option<()> {
        let pair = |name: &str, value: &String| [(name.to_owned(), value.clone())];
        let mut constraint = |tag, values: &[(&str, &str)]| {
            let (section, id) = (
                configuration.section_or_new("constraints"),
                configuration.free_id(&format!("{tag}-{}", values[0].1)),
            );
            configuration.append(section, tag, &[&[("id", &*id)], values].concat());
        };
        match self {
            Fix::Manual(_) => return None,
            Fix::Colocate(dependent, primary) => constraint(
                "rsc_colocation",
                &[("rsc", dependent), ("with-rsc", primary), ("score", "INFINITY")],
            ),
            Fix::AfterPromotion(first, then) => {
                constraint(
                    "rsc_order",
                    &[
                        ("then", then),
                        ("then-action", "start"),
                        ("first", first),
                        ("first-action", "promote"),
                    ],
                );
            }
            Fix::Property(name, value) => {
                let section = configuration.section_or_new("crm_config");
                configuration.set_values(
                    section,
                    "cluster_property_set",
                    cib::nvpair::BOOTSTRAP_OPTIONS,
                    &pair(name, value),
                );
            }
            Fix::ResourceDefault(name, value) => {
                let section = configuration.section_or_new("rsc_defaults");
                configuration.set_values(
                    section,
                    "meta_attributes",
                    "rsc_defaults-meta_attributes",
                    &pair(name, value),
                );
            }
            Fix::Meta(id, name, value) => {
                configuration.set_meta(configuration.resource(id)?, &pair(name, value))
            }
            Fix::Device(id, name, value) => {
                configuration.set_parameters(configuration.resource(id)?, &pair(name, value))
            }
            Fix::AddOperation(id, action, values) => {
                let operations = configuration.child_or_new(configuration.resource(id)?, "operations");
                let own = configuration.free_id(&format!("{id}-{action}"));
                let values = values.iter().map(|(name, value)| (*name, &**value));
                configuration.append(
                    operations,
                    "op",
                    &Vec::from_iter([("id", &*own), ("name", action)].into_iter().chain(values)),
                );
            }
            Fix::Attribute { id, name, value, .. } => {
                configuration.document.set_attribute(configuration.by_id(id)?, name, value)
            }
            Fix::RemoveConstraint(id) => configuration.document.remove(configuration.by_id(id)?),
        }
        Some(())
    }
}
