//! The configured constraints (S2): read strictly in document order, whichever stage they are for.

use crate::model::Model;
use crate::ordering;
use crate::placement::{colocation, health, location, ticket};
use cib::config::Constraint;

/// S2: node health, then the constraints section in document order (rules 2.7, 2.8, 2.9, 2.15).
pub fn unpack(model: &mut Model) {
    health::record(model);
    let constraints = &model.cib.configuration.constraints;
    for (index, constraint) in constraints.iter().enumerate() {
        let source = index as u32;
        match constraint {
            Constraint::Location(location) => location::unpack(model, source, location),
            Constraint::Colocation(colocation) => colocation::unpack(model, source, colocation),
            Constraint::Order(order) => ordering::constraints::unpack(model, order, source),
            Constraint::Ticket(ticket) => ticket::unpack(model, ticket),
        }
    }
}
