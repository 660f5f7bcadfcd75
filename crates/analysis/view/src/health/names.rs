//! The names by which people know the services.

use super::{Health, Service};

impl Health {
    /// The name to show for an outermost resource. The group that `systole service add` puts around a service and its helpers,
    /// such as `Web-group` with `Web-address` and `Web`, has the name of the service. A group with another service keeps its id.
    /// The clone of `systole database add` has the name of the database.
    pub fn name<'a>(&self, top: &'a str) -> &'a str {
        let is_own = |name: &&str| {
            let is_part = |it: &Service| {
                it.id.strip_prefix(*name).is_some_and(|rest| rest.is_empty() || rest.starts_with('-'))
                    || it.part_of.as_deref() == Some(*name)
            };
            self.service(name).is_some_and(|it| it.top == top)
                && self.services.iter().filter(|it| it.top == top).all(is_part)
        };
        let is_database = |name: &&str| self.service(name).is_some_and(|it| it.database.is_some());
        top.strip_suffix("-group")
            .or(top.strip_suffix("-clone").filter(is_database))
            .filter(is_own)
            .unwrap_or(top)
    }
}
