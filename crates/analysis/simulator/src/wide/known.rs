//! The list of known faults, `tests/known-faults.txt`; its first lines describe the format.

use std::collections::{BTreeMap, BTreeSet};

use crate::scenario::Failure;

#[derive(Clone, Debug, Default)]
pub struct KnownFaults {
    /// By name: the kind of failure with which each fault's scenario ends.
    pub scenarios: BTreeMap<String, String>,
    /// The same for generated runs, such as `wide-12`.
    runs: BTreeMap<String, String>,
}

/// What begins a line of generated runs.
const RUNS: &str = "runs:";

fn heading(line: &str) -> Option<&str> {
    line.strip_prefix('[')?.strip_suffix(']')
}

impl KnownFaults {
    pub fn parse(text: &str) -> Result<KnownFaults, String> {
        let (mut known, mut kind) = (KnownFaults::default(), None);
        for (number, line) in (1..).zip(text.lines()).filter(|(_, it)| !it.is_empty() && !it.starts_with('#'))
        {
            if let Some(next) = heading(line) {
                kind = Some(next);
                continue;
            }
            let (Some(kind), Some((name, _))) = (kind, line.split_once(": ")) else {
                return Err(format!(
                    "line {number}: expected [KIND], then NAME: DESCRIPTION or {RUNS} RUN..."
                ));
            };
            let (list, names) = match line.strip_prefix(RUNS) {
                Some(_) if !known.has_kind(kind) => {
                    return Err(format!("line {number}: these runs have no fault above them"));
                }
                Some(runs) => (&mut known.runs, runs),
                None => (&mut known.scenarios, name),
            };
            for name in names.split_whitespace() {
                if list.insert(name.to_owned(), kind.to_owned()).is_some() {
                    return Err(format!("line {number}: {name} is listed twice"));
                }
            }
        }
        Ok(known)
    }

    fn has_kind(&self, kind: &str) -> bool {
        self.scenarios.values().any(|it| it == kind)
    }

    /// Whether a run that fails in this way can be added to the list, because a known fault does. A second copy never can.
    #[must_use]
    pub fn excuses(&self, failure: &Failure) -> bool {
        !failure.is_second_copy() && self.has_kind(&failure.kind())
    }

    /// Compares the kind of failure of a scenario or a generated run with the list. `None`: it has passed.
    pub fn check(&self, name: &str, kind: Option<&str>) -> Result<(), String> {
        match (self.scenarios.get(name).or(self.runs.get(name)), kind) {
            (listed, _) if listed.map(String::as_str) == kind => Ok(()),
            (Some(listed), Some(kind)) => {
                Err(format!("{name} is listed under '{listed}', but fails with '{kind}'"))
            }
            (None, Some(kind)) => Err(format!("{name} is not a known fault, and fails with '{kind}'")),
            (_, None) => Err(format!("{name} no longer fails: remove it from the known faults")),
        }
    }

    /// The list's `text` with these results in place of the listed ones. It adds only failures that the list [excuses](Self::excuses).
    #[must_use]
    pub fn record(&self, text: &str, results: &BTreeMap<String, Option<Failure>>) -> String {
        let kept = self.runs.iter().filter(|(name, _)| !results.contains_key(*name));
        let failed = results.iter().filter_map(|(name, failure)| {
            let (failure, listed) = (failure.as_ref()?, self.runs.get(name));
            Some((name, failure.kind())).filter(|(_, kind)| self.excuses(failure) || listed == Some(kind))
        });
        let runs = kept.map(|(name, kind)| (name, kind.clone())).chain(failed);
        let runs: BTreeSet<_> = runs.map(|(name, kind)| (kind, name.len(), name)).collect();
        let section = |section: &str| {
            let mut lines: Vec<String> =
                section.lines().filter(|line| !line.starts_with(RUNS)).map(str::to_owned).collect();
            let own = runs.iter().filter(|(kind, ..)| section.lines().next().and_then(heading) == Some(kind));
            let names: Vec<&str> = own.map(|(.., name)| name.as_str()).collect();
            lines.extend(names.chunks(10).map(|names| format!("{RUNS} {}", names.join(" "))));
            lines.join("\n") + "\n"
        };
        text.split("\n\n").map(section).collect::<Vec<_>>().join("\n")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIST: &str =
        "# top\n\n[slow]\nturtle: It is slow.\nruns: wide-1 wide-2\n\n[late]\nowl: It is late.\n";

    fn recorded(list: &str, results: &[(&str, Option<&str>)]) -> String {
        let results =
            results.iter().map(|(name, text)| ((*name).to_owned(), text.map(|it| Failure(it.to_owned()))));
        KnownFaults::parse(list).unwrap().record(list, &results.collect())
    }

    #[test]
    fn only_the_listed_result_passes() {
        let known = KnownFaults::parse(LIST).unwrap();
        for (name, listed) in [("turtle", Some("slow")), ("wide-2", Some("slow")), ("wide-3", None)] {
            for kind in [None, Some("slow"), Some("late")] {
                assert_eq!(known.check(name, kind).is_ok(), kind == listed, "{name} {kind:?}");
            }
        }
    }

    #[test]
    fn recording_changes_only_the_runs_that_were_played_and_adds_no_kind() {
        let results = [("wide-1", None), ("wide-3", Some("late")), ("wide-4", Some("new"))];
        assert_eq!(recorded(LIST, &results), LIST.replace("wide-1 ", "") + "runs: wide-3\n");
    }

    #[test]
    fn recording_keeps_a_listed_double_start_and_adds_none() {
        let list = "[too many copies]\ntwins: It runs twice.\nruns: wide-1\n";
        let failure = Some("too many copies of web: a, b; the limit is 1");
        assert_eq!(recorded(list, &[("wide-1", failure), ("wide-2", failure)]), list);
    }

    #[test]
    fn a_malformed_list_is_refused() {
        for text in
            ["owl: It is late.", "[late]\nowl", "[late]\nruns: wide-1", "[late]\nowl: One.\nowl: Two."]
        {
            assert!(KnownFaults::parse(text).is_err(), "{text}");
        }
    }
}
