//! The list of known faults, `tests/known-faults.txt`; its first lines describe the format.

use std::collections::{BTreeMap, BTreeSet};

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

    #[must_use]
    pub fn has_kind(&self, kind: &str) -> bool {
        self.scenarios.values().any(|it| it == kind)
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

    /// The list's `text` with these results in place of the listed ones. Runs with a new kind of failure are left out.
    #[must_use]
    pub fn record(&self, text: &str, results: &BTreeMap<String, Option<String>>) -> String {
        let kept = self.runs.iter().filter(|(name, _)| !results.contains_key(*name));
        let failed = results.iter().filter_map(|(name, kind)| Some((name, kind.as_ref()?)));
        let runs: BTreeSet<_> = kept.chain(failed).map(|(name, kind)| (kind, name.len(), name)).collect();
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
        let results = results.map(|(name, kind)| (name.to_owned(), kind.map(str::to_owned))).into();
        let recorded = KnownFaults::parse(LIST).unwrap().record(LIST, &results);
        assert_eq!(recorded, LIST.replace("wide-1 ", "") + "runs: wide-3\n");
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
