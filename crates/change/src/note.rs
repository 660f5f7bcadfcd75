//! What is to be said about a change, as values. Each dialect puts them into its own words; the words here are for
//! those that have none.

use std::fmt;

/// One thing that whoever makes a change should know, or that speaks against it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Note {
    /// One change gives two names of one property different values.
    ConflictingNames {
        one: String,
        other: String,
    },
    /// No node of this name is configured.
    NoSuchNode {
        node: String,
    },
    /// There is no resource with this id, or none of the kind that the change is about.
    NoSuchResource {
        id: String,
    },
    /// Something has this id already.
    IdTaken {
        id: String,
    },
    /// `problem` says what is wrong with an id.
    BadId {
        problem: String,
    },
    /// There is neither a resource nor a tag with this id.
    NoSuchResourceOrTag {
        id: String,
    },
    /// There is neither a constraint nor a rule with any of these ids.
    NoSuchConstraints {
        ids: Vec<String>,
    },
    /// The cluster has no such option; `near` is one with a similar name.
    UnknownProperty {
        name: String,
        near: Option<&'static str>,
    },
    /// The cluster writes this option itself.
    PropertyOfCluster {
        name: String,
    },
    /// An option is to be removed that is not set.
    PropertyNotSet {
        name: String,
    },
    /// Fencing is turned off.
    FencingOff,
    /// `expected` tells what a value looks like.
    InvalidValue {
        name: String,
        value: String,
        expected: String,
    },
    /// A meta attribute that the cluster does not know; `near` is one with a similar name.
    UnknownMeta {
        name: String,
        near: Option<&'static str>,
    },
    /// Utilization is counted in whole numbers.
    NoWholeNumber {
        name: String,
        value: String,
    },
    /// Utilization is set, but placement does not look at it.
    UtilizationIgnored,
    /// The cluster does not take care of a resource that was enabled or disabled.
    Unmanaged {
        id: String,
    },
    /// The cluster takes care of a resource again, but nothing watches it.
    Unmonitored {
        id: String,
    },
    /// A resource stays as long as tags name it.
    Tagged {
        id: String,
        tags: Vec<String>,
    },
    /// A constraint on one of the resources in a clone or bundle, where the whole is probably meant.
    InsideContainer {
        id: String,
        kind: &'static str,
        container: String,
    },
    /// The members of a group are ordered already.
    SameGroup,
    /// The constraint with this id says the same.
    DuplicateConstraint {
        id: String,
    },
    /// Went together with what it was about.
    ConstraintRemoved {
        id: String,
    },
    ResourceRemoved {
        id: String,
    },
}

impl Note {
    /// Whether the change is made all the same for somebody who insists (`--force`).
    pub fn can_be_overridden(&self) -> bool {
        matches!(
            self,
            Note::UnknownProperty { .. }
                | Note::PropertyOfCluster { .. }
                | Note::PropertyNotSet { .. }
                | Note::InvalidValue { .. }
                | Note::InsideContainer { .. }
                | Note::DuplicateConstraint { .. }
        )
    }
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let hint =
            |near: &Option<&str>| near.map(|it| format!(" (did you mean '{it}'?)")).unwrap_or_default();
        match self {
            Note::ConflictingNames { one, other } => {
                write!(f, "'{one}' and '{other}' are two names of one property: set only one")
            }
            Note::NoSuchNode { node } => write!(f, "there is no node '{node}'"),
            Note::NoSuchResource { id } => write!(f, "there is no resource '{id}'"),
            Note::IdTaken { id } => write!(f, "there is something with the id '{id}' already"),
            Note::BadId { problem } => f.write_str(problem),
            Note::NoSuchResourceOrTag { id } => write!(f, "there is no resource or tag '{id}'"),
            Note::NoSuchConstraints { ids } => write!(f, "there is no constraint '{}'", ids.join("', '")),
            Note::UnknownProperty { name, near } => {
                write!(f, "there is no cluster option '{name}'{}", hint(near))
            }
            Note::PropertyOfCluster { name } => write!(f, "the cluster sets '{name}' itself"),
            Note::PropertyNotSet { name } => write!(f, "the cluster option '{name}' is not set"),
            Note::FencingOff => f.write_str(
                "without fencing, a lost node may still run its resources: the cluster cannot keep them from \
                 running twice",
            ),
            Note::InvalidValue { name, value, expected } => {
                write!(f, "'{value}' is not a valid {name} value, use {expected}")
            }
            Note::UnknownMeta { name, near } => {
                write!(f, "the meta attribute '{name}' has no effect{}", hint(near))
            }
            Note::NoWholeNumber { name, value } => write!(f, "{name}={value} is not a whole number"),
            Note::UtilizationIgnored => {
                f.write_str("utilization has no effect until the option 'placement-strategy' is set")
            }
            Note::Unmanaged { id } => write!(f, "'{id}' is unmanaged"),
            Note::Unmonitored { id } => write!(f, "'{id}' has no monitor that is on"),
            Note::Tagged { id, tags } => {
                write!(f, "'{id}' cannot go while a tag names it: '{}'", tags.join("', '"))
            }
            Note::InsideContainer { id, kind, container } => {
                write!(f, "'{id}' is part of the {kind} '{container}': constrain that")
            }
            Note::SameGroup => f.write_str("the resources of a group are ordered already"),
            Note::DuplicateConstraint { id } => write!(f, "the constraint '{id}' says the same"),
            Note::ConstraintRemoved { id } => write!(f, "the constraint '{id}' went as well"),
            Note::ResourceRemoved { id } => write!(f, "the resource '{id}' is removed"),
        }
    }
}

/// Why a change is not made: everything that was found to speak against it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refusal(pub Vec<Note>);

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let texts: Vec<String> = self.0.iter().map(ToString::to_string).collect();
        f.write_str(&texts.join("; "))
    }
}

/// Gathers notes while a change is checked and made.
#[derive(Debug, Default)]
pub struct Review {
    /// What can be overridden is only told.
    force: bool,
    notes: Vec<Note>,
    objections: Vec<Note>,
}

impl Review {
    pub fn new(force: bool) -> Review {
        Review { force, ..Review::default() }
    }

    /// Something to know that keeps nobody from going on.
    pub fn tell(&mut self, note: Note) {
        self.notes.push(note);
    }

    /// Something that speaks against the change. The checks go on, so that everything is told at once.
    pub fn object(&mut self, note: Note) {
        if self.force && note.can_be_overridden() {
            self.notes.push(note);
        } else {
            self.objections.push(note);
        }
    }

    /// Something without which not even the checks can go on: all objections with this one.
    pub fn refuse(&mut self, note: Note) -> Refusal {
        self.objections.push(note);
        Refusal(std::mem::take(&mut self.objections))
    }

    /// The end of the checks, before anything is changed.
    ///
    /// # Errors
    /// All objections so far.
    pub fn passed(&mut self) -> Result<(), Refusal> {
        if self.objections.is_empty() { Ok(()) } else { Err(Refusal(std::mem::take(&mut self.objections))) }
    }

    /// What is to be said of a change that is made.
    pub fn into_notes(self) -> Vec<Note> {
        self.notes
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
