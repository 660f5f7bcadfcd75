//! A list of known faults: which checks fail in which case.
//!
//! Each line is `CASE: CHECK...`. A case is a step of a script, or a seed. `CHECK?` depends on timing, and may pass. Lines that begin
//! with `#` say what is wrong.

use std::collections::{BTreeMap, BTreeSet};

use crate::{Check, Finding};

#[derive(Clone, Debug, Default)]
pub struct KnownFaults {
    /// By case, each check and whether it always fails.
    cases: BTreeMap<String, BTreeMap<Check, bool>>,
}

impl KnownFaults {
    pub fn parse(text: &str) -> Result<KnownFaults, String> {
        let mut cases = BTreeMap::new();
        for (number, line) in (1..).zip(text.lines()).filter(|(_, it)| !it.is_empty() && !it.starts_with('#'))
        {
            let (case, names) =
                line.split_once(": ").ok_or(format!("line {number}: expected CASE: CHECK..."))?;
            let check = |word: &str| match Check::named(word.trim_end_matches('?')) {
                Some(check) => Ok((check, !word.ends_with('?'))),
                None => Err(format!("line {number}: there is no check '{word}'")),
            };
            let checks = names.split_whitespace().map(check).collect::<Result<_, _>>()?;
            if cases.insert(case.to_owned(), checks).is_some() {
                return Err(format!("line {number}: {case} is listed twice"));
            }
        }
        Ok(KnownFaults { cases })
    }

    #[must_use]
    pub fn lists(&self, case: &str, check: Check) -> bool {
        self.cases.get(case).is_some_and(|it| it.contains_key(&check))
    }

    /// How the findings of a case differ from the list.
    #[must_use]
    pub fn differences(&self, case: &str, findings: &[Finding]) -> Vec<String> {
        let new = findings.iter().filter(|it| !self.lists(case, it.check));
        let certain = self.cases.get(case).into_iter().flatten().filter(|(_, is_certain)| **is_certain);
        let gone = certain.filter(|(check, _)| findings.iter().all(|it| it.check != **check));
        new.map(|it| format!("{case}: {}: {}", it.check, it.text))
            .chain(gone.map(|(check, _)| {
                format!("{case}: {check} no longer fails: remove it from the known faults")
            }))
            .collect()
    }

    /// The line that would list these findings. `None` without any.
    #[must_use]
    pub fn line(case: &str, findings: &[Finding]) -> Option<String> {
        let checks = BTreeSet::from_iter(findings.iter().map(|it| it.check));
        let names = Vec::from_iter(checks.iter().map(Check::to_string));
        (!names.is_empty()).then(|| format!("{case}: {}", names.join(" ")))
    }
}
