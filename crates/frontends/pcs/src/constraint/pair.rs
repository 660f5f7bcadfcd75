//! Constraints between two resources, or a resource and a ticket (rules 5d.5.3 to 5d.5.5).

use change::{Change, Colocation, Configuration, Order, TicketConstraint};

use super::{check_options, checked_score, is_score, option, outdated_role};
use crate::given::{check_names, check_new_id, unused_id};
use crate::wording::{Told, apply, apply_until_refused, quoted};
use crate::words::modern_role;
use crate::words::{Failure, Result, pairs, pairs_as_given, split_pair};

const ACTIONS: [&str; 4] = ["start", "promote", "stop", "demote"];
const ROLES: [&str; 6] = ["Master", "Promoted", "Slave", "Started", "Stopped", "Unpromoted"];

/// `order [ACTION] A then [ACTION] B [options]`.
pub fn order(configuration: &mut Configuration, words: &[String], force: bool) -> Result<Told> {
    let (first_action, first, rest) = action_and_resource(words)?;
    let [then, rest @ ..] = rest else { return Err(Failure::words()) };
    if then != "then" {
        return Err(Failure::words());
    }
    let (then_action, second, rest) = action_and_resource(rest)?;
    if rest.iter().any(|word| word == "then") {
        return Err(several("then", "order"));
    }
    let options = order_options(rest)?;
    if let Some(id) = option(&options, "id") {
        unused_id(configuration, id, "constraint id")?;
    }
    check_options(&options, &["id", "kind", "require-all", "score", "symmetrical"])?;
    let kind = option(&options, "kind").map(normalized_kind).transpose()?;
    let order = Order {
        id: option(&options, "id").map(str::to_owned),
        first: first.to_owned(),
        first_action: first_action.to_owned(),
        then: second.to_owned(),
        then_action: then_action.to_owned(),
        kind: kind.clone(),
        options: options.clone(),
    };
    let mut told = apply_until_refused(configuration, &Change::AddOrder(order), force, |_| None)?;
    let shown = |(name, value): &(String, String)| format!("{name}={value}");
    let (last, others): (Vec<_>, Vec<_>) = options.iter().partition(|(name, _)| name == "symmetrical");
    let others = others.into_iter().filter(|(name, _)| name != "kind" && name != "score").map(shown);
    let actions = [format!("first-action={first_action}"), format!("then-action={then_action}")];
    let shown: Vec<String> = others.chain(actions).chain(last.into_iter().map(shown)).collect();
    let strength = match option(&options, "score") {
        Some(score) => format!("score: {score}"),
        None => format!("kind: {}", kind.as_deref().unwrap_or("Mandatory")),
    };
    told.stderr.push(format!("Adding {first} {second} ({strength}) (Options: {})", shown.join(" ")));
    Ok(told)
}

fn several(word: &str, family: &str) -> Failure {
    Failure::from(format!("Multiple '{word}'s cannot be specified."))
        .with_hint(format!(
            "Use the 'pcs constraint {family} set' command if you want to create a constraint for more than two resources."
        ))
        .with_usage()
}

/// `symmetrical` and `nonsymmetrical` need no value.
fn order_options(words: &[String]) -> Result<Vec<(String, String)>> {
    let mut options = Vec::new();
    for word in words {
        let (name, value) = match word.as_str() {
            "symmetrical" => ("symmetrical", "true"),
            "nonsymmetrical" => ("symmetrical", "false"),
            word => split_pair(word)?,
        };
        let value = match name {
            _ if value.is_empty() => return Err(format!("value of '{name}' option is empty").into()),
            "symmetrical" if !matches!(value.to_lowercase().as_str(), "true" | "false") => {
                return Err(
                    format!("invalid symmetrical value '{value}', allowed values are: true, false").into()
                );
            }
            "symmetrical" => value.to_lowercase(),
            _ => value.to_owned(),
        };
        options.push((name.to_owned(), value));
    }
    Ok(options)
}

fn action_and_resource(words: &[String]) -> Result<(&str, &str, &[String])> {
    match words {
        [action, resource, rest @ ..] if ACTIONS.contains(&action.as_str()) => Ok((action, resource, rest)),
        [action] if ACTIONS.contains(&action.as_str()) => Err(Failure::words()),
        [resource, rest @ ..] => Ok(("start", resource, rest)),
        [] => Err(Failure::words()),
    }
}

fn normalized_kind(kind: &str) -> Result<String> {
    let known = ["Mandatory", "Optional", "Serialize"].into_iter();
    let found = known.into_iter().find(|known| known.eq_ignore_ascii_case(kind)).map(str::to_owned);
    found.ok_or_else(|| {
        format!("invalid kind value '{kind}', allowed values are: Optional, Mandatory, Serialize").into()
    })
}

/// `colocation add [ROLE] A with [ROLE] B [SCORE|score=S] [id=I]`.
pub fn colocation(configuration: &mut Configuration, words: &[String], force: bool) -> Result<Told> {
    Told::of(|told| {
        let (role, rest) = match words {
            [role, _, with, ..] if with == "with" => (Some(checked_role(role, told)?), &words[1..]),
            [_, with, ..] if with == "with" => (None, words),
            _ => return Err(Failure::words()),
        };
        let [dependent, _, rest @ ..] = rest else { return Err(Failure::words()) };
        if rest.iter().any(|word| word == "with") {
            return Err(several("with", "colocation"));
        }
        let (with_role, rest) = match rest {
            [_] => (None, rest),
            [_, next, ..] if is_score(next) || next.contains('=') => (None, rest),
            [role, _, ..] => (Some(checked_role(role, told)?), &rest[1..]),
            [] => return Err(Failure::words()),
        };
        let [primary, rest @ ..] = rest else { return Err(Failure::words()) };
        let (plain_score, options) = match rest {
            [score, options @ ..] if !score.contains('=') => (score.as_str(), options),
            options => ("INFINITY", options),
        };
        let options = pairs_with_values(options)?;
        for id in [dependent, primary] {
            // pcs takes no tag here
            configuration.resource(id).ok_or_else(|| format!("Resource '{id}' does not exist"))?;
            super::check_resource(configuration, id, force)?;
        }
        if let Some(id) = option(&options, "id") {
            unused_id(configuration, id, "constraint id")?;
        }
        check_options(
            &options,
            &["id", "influence", "node-attribute", "rsc-role", "score", "with-rsc-role"],
        )?;
        let mut named = |name| option(&options, name).map(|it| checked_role(it, told)).transpose();
        let (role, with_role) = (named("rsc-role")?.or(role), named("with-rsc-role")?.or(with_role));
        let score = checked_score(option(&options, "score").unwrap_or(plain_score))?;
        // only a score without a name is part of the id
        let usual = format!("colocation-{dependent}-{primary}-{plain_score}");
        let id = option(&options, "id").map_or_else(|| configuration.free_id(&usual), str::to_owned);
        let colocation = Colocation {
            id: Some(id),
            dependent: dependent.clone(),
            dependent_role: role.map(str::to_owned),
            primary: primary.clone(),
            primary_role: with_role.map(str::to_owned),
            score,
            options,
        };
        told.add(apply_until_refused(configuration, &Change::AddColocation(colocation), force, |_| None)?);
        Ok(())
    })
}

fn pairs_with_values(words: &[String]) -> Result<Vec<(String, String)>> {
    let mut pairs = Vec::new();
    for word in words {
        let (name, value) = split_pair(word)?;
        if value.is_empty() {
            return Err(format!("value of '{name}' option is empty").into());
        }
        pairs.retain(|(known, _)| known != name);
        pairs.push((name.to_owned(), value.to_owned()));
    }
    Ok(pairs)
}

/// However it is written, a role has one name in the configuration.
fn checked_role(word: &str, told: &mut Told) -> Result<&'static str> {
    let known = ROLES.into_iter().find(|role| role.eq_ignore_ascii_case(word));
    let known =
        known.ok_or_else(|| format!("invalid role value '{word}', allowed values are: {}", quoted(ROLES)))?;
    Ok(match known {
        "Master" => {
            outdated_role(word, "Promoted", told);
            "Promoted"
        }
        "Slave" => {
            outdated_role(word, "Unpromoted", told);
            "Unpromoted"
        }
        role => role,
    })
}

/// `ticket add T [ROLE] R [loss-policy=] [id=]`.
pub fn ticket(configuration: &mut Configuration, words: &[String], force: bool) -> Result<Told> {
    let count = words.iter().take_while(|word| !word.contains('=')).count();
    let (names, options) = words.split_at(count);
    let (ticket, role, resource) = match names {
        [] => return Err("Ticket not specified".into()),
        [ticket, resource] => (ticket, None, resource),
        [ticket, role, resource] => (ticket, Some(role), resource),
        [_, others @ ..] => {
            return Err(format!("invalid resource specification: '{}'", others.join(" ")).into());
        }
    };
    let options = pairs_as_given(options)?;
    if option(&options, "rsc-role").is_some() {
        return Err("Resource role must not be specified among options, specify it before resource id".into());
    }
    Told::of(|told| {
        super::check_resource_of_any_kind(configuration, resource, force, told)?;
        let loss_policy = option(&options, "loss-policy").map(str::to_owned);
        check_loss_policy(loss_policy.as_deref(), told);
        check_ticket(ticket, told);
        let role = role.and_then(|role| ticket_role(role, told));
        check_names(&options, &["id", "loss-policy"], "", None, told);
        told.passed()?;
        let id = option(&options, "id").map(str::to_owned);
        if let Some(id) = &id {
            check_new_id(configuration, id, "constraint id", told);
            told.passed_without_end()?;
        }
        let same = same_tickets(configuration, ticket, resource, role.as_deref());
        super::refuse_same(configuration, &same, force, told)?;
        let (ticket, resource) = (ticket.clone(), resource.clone());
        let constraint = TicketConstraint { id, ticket, resource, role, loss_policy };
        // what speaks against it was said
        told.add(apply(configuration, &Change::AddTicketConstraint(constraint), true)?);
        Ok(())
    })
}

fn same_tickets<'c>(
    configuration: &'c Configuration,
    ticket: &str,
    resource: &str,
    role: Option<&str>,
) -> Vec<&'c str> {
    let section = configuration.section("constraints");
    let all = section.map(|section| configuration.children(section)).unwrap_or_default();
    let is_same = |constraint: &xml::NodeId| {
        let wanted = [("ticket", ticket), ("rsc", resource)];
        let same_role =
            modern_role(configuration.attribute(*constraint, "rsc-role")) == role.unwrap_or_default();
        configuration.name(*constraint) == "rsc_ticket"
            && same_role
            && wanted.iter().all(|(name, value)| configuration.attribute(*constraint, name) == *value)
    };
    all.into_iter().filter(is_same).map(|constraint| configuration.id(constraint)).collect()
}

pub(super) fn check_loss_policy(policy: Option<&str>, told: &mut Told) {
    const POLICIES: [&str; 4] = ["demote", "fence", "freeze", "stop"];
    if let Some(policy) = policy.filter(|policy| !POLICIES.contains(policy)) {
        told.object(format!("'{policy}' is not a valid loss-policy value, use {}", quoted(POLICIES)));
    }
}

pub(super) fn check_ticket(ticket: &str, told: &mut Told) {
    if !ticket.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '-' || letter == '_') {
        told.object(format!(
            "booth ticket name '{ticket}' is not valid, use up to 63 alphanumeric characters or dash"
        ));
    }
}

fn ticket_role(role: &str, told: &mut Told) -> Option<String> {
    match ROLES.into_iter().find(|known| known.eq_ignore_ascii_case(role)) {
        None => {
            told.object(format!("'{role}' is not a valid role value, use {}", quoted(ROLES)));
            None
        }
        Some(old @ ("Master" | "Slave")) => {
            let now = if old == "Master" { "Promoted" } else { "Unpromoted" };
            told.deprecate(format!(
                "Value '{role}' of option role is deprecated and should not be used, use '{now}' value instead"
            ));
            Some(now.to_owned())
        }
        Some(role) => Some(role.to_owned()),
    }
}

/// What `pairs` makes of options, for the sets.
pub(super) fn options(words: &[String]) -> Result<Vec<(String, String)>> {
    pairs(words)
}
