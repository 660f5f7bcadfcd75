//! The configuration while it is edited: a copy, committed as one change.

use change::Configuration;
use cib::guard::Source;
use commands::clock;
use commands::{Problem, Session, guards};
use xml::Document;

use crate::checks::{self, Kind};
use crate::settings::Checks;
use crate::shell::{Done, Shell, Trouble};
use language::{Existing, Fault, Listed, Object, Statement, object, objects, put_all, select};

/// A copy of the CIB, and what it was when it was taken.
pub struct Work {
    pub original: Document,
    pub edited: Document,
}

/// What became of a commit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Committed {
    Written,
    Unchanged,
}

impl Work {
    pub fn open() -> Result<Work, Problem> {
        let original = Session::open(None)?.cib()?;
        Ok(Work { edited: original.clone(), original })
    }

    pub fn is_changed(&self) -> bool {
        let schema =
            |document: &Document| document.attribute(document.root(), "validate-with").map(str::to_owned);
        !same_configuration(&self.original, &self.edited) || schema(&self.original) != schema(&self.edited)
    }

    /// Puts the object of a statement that somebody typed into the copy.
    pub fn put(&mut self, statement: &Statement, shell: &Shell) -> Done {
        let object = object(statement, &shell.agents).map_err(|fault| Trouble::syntax(statement, &fault))?;
        // there is one statement: no need to say where in it
        self.put_objects(vec![object], Existing::Refuse, shell)
            .map_err(|fault| Trouble::general(fault.message))
    }

    /// Puts objects into the copy, those first that others are made of: all of them or none.
    pub fn put_objects(&mut self, new: Vec<Object>, existing: Existing, shell: &Shell) -> Result<(), Fault> {
        let mut copy = self.edited.clone();
        let notes = put_all(&mut copy, new, existing)?;
        notes.iter().for_each(|note| shell.say.info(&note.0));
        self.edited = copy;
        Ok(())
    }

    pub fn delete(&mut self, objects: &[&Listed], shell: &Shell) -> Done {
        let there: Vec<&Listed> =
            objects.iter().copied().filter(|object| self.edited.contains(object.element)).collect();
        language::delete(&mut self.edited, &there).iter().for_each(|note| shell.say.info(&note.0));
        Ok(())
    }

    /// Tells what is wrong with the copy and with some of its objects; whether it may be committed (rule 5e.6.2).
    fn is_sound(&self, some: &[Listed], shell: &Shell) -> bool {
        let mut sound = true;
        for finding in change::findings::findings(&self.edited, clock::now()) {
            shell.say.finding(finding.is_error, &finding.for_command);
            sound = false;
        }
        if shell.settings.checks() == Checks::Never {
            return sound;
        }
        let lenient = shell.settings.agents_may_be_missing();
        let found = checks::check(&self.edited, &objects(&self.edited), some, &shell.agents, lenient);
        for finding in found {
            match finding.kind {
                Kind::Error => shell.say.error(&finding.text),
                Kind::Advice | Kind::Clash => shell.say.warning(&finding.text),
            }
            sound &=
                finding.kind == Kind::Advice || (finding.kind == Kind::Error && shell.settings.relaxed());
        }
        sound
    }

    /// Tells what is wrong with the copy; whether it may be committed.
    pub fn verify(&self, shell: &Shell) -> bool {
        let conflicts = commands::conflicts::warnings(None, &Configuration::new(self.edited.clone()));
        conflicts.iter().for_each(|text| shell.say.warning(text));
        self.is_sound(&objects(&self.edited), shell)
    }

    /// Writes the copy into the cluster, unless it has errors or the cluster's own was changed meanwhile.
    pub fn commit(&self, shell: &Shell) -> Result<Committed, Trouble> {
        if !self.is_changed() {
            return Ok(Committed::Unchanged);
        }
        let changed = select(&self.edited, &self.original, &["changed"]).unwrap_or_default();
        let has_primitives = objects(&self.edited).iter().any(|object| object.kind == "primitive");
        if has_primitives && !self.is_sound(&changed, shell) && !self.is_wanted_anyway(shell) {
            let hint = "nothing is committed; 'commit force' or 'crm --force' overrides this";
            let is_read = std::io::IsTerminal::is_terminal(&std::io::stderr());
            return Err(if is_read { Trouble::general(hint) } else { Trouble::told() });
        }
        self.write(shell)?;
        Ok(Committed::Written)
    }

    /// Writes the copy as it is, unless the cluster's own was changed meanwhile.
    pub fn write(&self, shell: &Shell) -> Done {
        let force = shell.settings.force();
        commands::validation::enable(!force);
        let edit = |configuration: &mut Configuration| -> Result<Vec<String>, Trouble> {
            let is_outdated = !same_configuration(&configuration.document, &self.original);
            if is_outdated && !force {
                return Err(Trouble::new(
                    "CIB changed in the meantime: won't touch it! ('refresh' reads it again)",
                ));
            }
            let present = is_outdated.then(|| configuration.document.clone());
            replace_configuration(&mut configuration.document, &self.edited);
            let Some(present) = present else { return Ok(Vec::new()) };
            let (source, origins) = (Source::Original(&self.original), Session::open(None)?.origins());
            Ok(guards::keep(&present, &mut configuration.document, source, &origins))
        };
        let kept = Session::open(None)?.strict().edit("crm_shell", edit)?;
        guards::warn(&kept);
        self.write_schema()?;
        shell.after_change();
        Ok(())
    }

    /// The schema is no part of the configuration element.
    fn write_schema(&self) -> Done {
        let schema =
            |document: &Document| document.attribute(document.root(), "validate-with").map(str::to_owned);
        let Some(new) = schema(&self.edited).filter(|new| Some(new) != schema(&self.original).as_ref())
        else {
            return Ok(());
        };
        let mut change = api::CibChange::new(api::CibOperation::Modify);
        change.xml = Some(format!("<cib validate-with=\"{}\"/>", xml::escape_attribute(&new)));
        change.client = "crm_shell".to_owned();
        Session::open(None)?.change_cib(&change)?;
        Ok(())
    }

    fn is_wanted_anyway(&self, shell: &Shell) -> bool {
        if shell.settings.force() {
            shell.say.info("commit forced");
            return true;
        }
        shell.interactive && shell.ask("Do you still want to commit")
    }
}

fn same_configuration(one: &Document, other: &Document) -> bool {
    let configuration = |document: &Document| document.child(document.root(), "configuration");
    match (configuration(one), configuration(other)) {
        (Some(first), Some(second)) => one.same(first, other, second),
        (first, second) => first.is_none() && second.is_none(),
    }
}

fn replace_configuration(target: &mut Document, source: &Document) {
    let Some(new) = source.child(source.root(), "configuration") else { return };
    let root = target.root();
    if let Some(old) = target.child(root, "configuration") {
        target.remove(old);
    }
    target.import(root, Some(0), source, new);
}
