//! Collects the notes of a change, and applies a dialect's policy to its findings.

use std::collections::BTreeMap;
use std::rc::Rc;

use crate::catalog::{AgentMetadata, AgentName, NoMetadata};
use crate::{Finding, Note, Refusal};

/// How a dialect treats a finding.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Severity {
    Error,
    /// An error that `--force` turns into a warning.
    Forceable,
    Warning,
    Ignored,
}

/// A dialect's table of severities.
pub type Policy = fn(&Finding) -> Severity;

/// The notes of one change, in the order in which they were found.
pub struct Review<'a> {
    force: bool,
    policy: Policy,
    agents: Option<Box<dyn FnMut(&AgentName) -> Result<AgentMetadata, NoMetadata> + 'a>>,
    metadata: BTreeMap<AgentName, Result<Rc<AgentMetadata>, NoMetadata>>,
    notes: Vec<(Severity, Note)>,
}

impl<'a> Review<'a> {
    /// A review that ignores findings. It suits changes that have none, and callers that check the result.
    pub fn new(force: bool) -> Self {
        Review::with_policy(|_| Severity::Ignored, force)
    }

    pub fn with_policy(policy: Policy, force: bool) -> Self {
        Review { force, policy, agents: None, metadata: BTreeMap::new(), notes: Vec::new() }
    }

    /// Enables the checks that need metadata. Each agent is asked at most once.
    pub fn with_agents(
        self,
        agents: impl FnMut(&AgentName) -> Result<AgentMetadata, NoMetadata> + 'a,
    ) -> Self {
        Review { agents: Some(Box::new(agents)), ..self }
    }

    /// `None` if this review has no agents.
    pub(crate) fn metadata(&mut self, agent: &AgentName) -> Option<Result<Rc<AgentMetadata>, NoMetadata>> {
        let ask = self.agents.as_mut()?;
        Some(self.metadata.entry(agent.clone()).or_insert_with(|| ask(agent).map(Rc::new)).clone())
    }

    fn add(&mut self, severity: Severity, note: Note) {
        match severity {
            Severity::Ignored => {}
            Severity::Forceable if self.force => self.notes.push((Severity::Warning, note)),
            _ => self.notes.push((severity, note)),
        }
    }

    /// Adds findings about a resource, each with the severity that the policy gives it.
    pub(crate) fn report(&mut self, resource: &str, findings: impl IntoIterator<Item = Finding>) {
        for finding in findings {
            self.report_as((self.policy)(&finding), resource, finding);
        }
    }

    /// Adds a finding with a severity that the caller has chosen.
    pub fn report_as(&mut self, severity: Severity, resource: &str, finding: Finding) {
        self.add(severity, Note::Finding { resource: resource.to_owned(), finding });
    }

    /// Adds a warning.
    pub fn tell(&mut self, note: Note) {
        self.add(Severity::Warning, note);
    }

    /// Adds an error. The checks continue, so that all errors are reported at once.
    pub fn object(&mut self, note: Note) {
        self.add(if note.can_be_overridden() { Severity::Forceable } else { Severity::Error }, note);
    }

    /// Adds an error that ends the checks, and returns all errors.
    pub fn refuse(&mut self, note: Note) -> Refusal {
        self.add(Severity::Error, note);
        Refusal(self.errors())
    }

    fn errors(&self) -> Vec<Note> {
        let errors = self.notes.iter().filter(|(severity, _)| *severity != Severity::Warning);
        errors.map(|(_, note)| note.clone()).collect()
    }

    /// The end of the checks, before anything is changed.
    ///
    /// # Errors
    /// All errors so far.
    pub fn passed(&self) -> Result<(), Refusal> {
        let errors = self.errors();
        if errors.is_empty() { Ok(()) } else { Err(Refusal(errors)) }
    }

    /// Errors and warnings. A forced error is a warning here.
    pub fn notes(&self) -> &[(Severity, Note)] {
        &self.notes
    }

    /// The warnings.
    pub fn into_notes(self) -> Vec<Note> {
        let warnings = self.notes.into_iter().filter(|(severity, _)| *severity == Severity::Warning);
        warnings.map(|(_, note)| note).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn force_overrides_only_what_can_be_overridden() {
        let unset = || Note::PropertyNotSet { name: "a".to_owned() };
        let missing = || Note::NoSuchNode { node: "b".to_owned() };
        let mut review = Review::new(false);
        review.object(unset());
        review.object(missing());
        assert_eq!(review.passed(), Err(Refusal(vec![unset(), missing()])));
        let mut review = Review::new(true);
        review.object(unset());
        review.object(missing());
        assert_eq!(review.passed(), Err(Refusal(vec![missing()])));
        assert_eq!(review.into_notes(), [unset()]);
    }
}
