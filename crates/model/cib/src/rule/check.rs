//! Is a rule in effect? The answer that `crm_rule` and listings give: they look at the time only, and
//! only at rules simple enough for a plain answer (rule 5a.14.4).

use super::*;

/// Where a rule stands at a moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RuleStatus {
    /// The moment lies in the range of dates.
    InEffect,
    /// The conditions hold; they set no range.
    Satisfied,
    Expired,
    NotYet,
    /// The rule has no plain answer; the reason why.
    Undecidable(&'static str),
}

impl RuleStatus {
    /// Exit status of `crm_rule`.
    pub fn exit_status(&self) -> u8 {
        match self {
            RuleStatus::InEffect | RuleStatus::Satisfied => 0,
            RuleStatus::Expired => 110,
            RuleStatus::NotYet => 111,
            RuleStatus::Undecidable(_) => 3,
        }
    }

    /// The line that `crm_rule` prints.
    pub fn message(&self, id: &str) -> String {
        match self {
            RuleStatus::InEffect => format!("Rule {id} is still in effect"),
            RuleStatus::Satisfied => format!("Rule {id} satisfies conditions"),
            RuleStatus::Expired => format!("Rule {id} is expired"),
            RuleStatus::NotYet => format!("Rule {id} has not yet taken effect"),
            RuleStatus::Undecidable(reason) => {
                format!("Could not determine whether rule {id} is in effect: {reason}")
            }
        }
    }
}

impl Rule {
    /// Where the rule stands at the time of `clock`: its one date expression decides, whatever else it asks for.
    pub fn status(&self, clock: &Clock) -> RuleStatus {
        let dates = self.date_conditions();
        match dates.as_slice() {
            [] => RuleStatus::Undecidable("Rule does not have a date expression"),
            [date] => date.status(clock),
            _ => RuleStatus::Undecidable("Rule has more than one date expression"),
        }
    }

    fn date_conditions(&self) -> Vec<&DateCondition> {
        let mut dates = Vec::new();
        for condition in &self.conditions {
            match condition {
                Condition::Date(date) => dates.push(date),
                Condition::Rule(rule) => dates.extend(rule.date_conditions()),
                _ => {}
            }
        }
        dates
    }
}

impl DateCondition {
    fn status(&self, clock: &Clock) -> RuleStatus {
        let verdict = self.evaluate(clock);
        match &self.test {
            DateTest::Matches(spec) => spec.status(clock),
            _ if verdict.passes => RuleStatus::InEffect,
            DateTest::After(_) => RuleStatus::NotYet,
            _ if verdict.next_change.is_some() => RuleStatus::NotYet,
            _ => RuleStatus::Expired,
        }
    }
}

impl DateSpec {
    /// The first range that the moment is not in says on which side it is.
    fn status(&self, clock: &Clock) -> RuleStatus {
        if !self.ranges.iter().any(|(field, _)| *field == DateField::Years) {
            return RuleStatus::Undecidable(
                "Rule must either not use date_spec, or use date_spec with years=",
            );
        }
        for (field, range) in &self.ranges {
            let value = field.value(&clock.now);
            if range.low.is_some_and(|low| value < low) {
                return RuleStatus::NotYet;
            }
            if range.high.is_some_and(|high| value > high) {
                return RuleStatus::Expired;
            }
        }
        RuleStatus::Satisfied
    }
}
