//! Single lines for the parsers of `pcs` and `crm configure`, at some microseconds each: nothing is applied or shown.
//! A line that is accepted becomes a parent of later ones, so that changes add up.

use std::panic::catch_unwind;

use crate::crm::Nobody;
use random::Random;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dialect {
    Pcs,
    Crm,
}

#[derive(Debug, Default)]
pub struct Report {
    pub accepted: u64,
    /// The lines that made a parser panic; the run ends at the tenth.
    pub panics: Vec<String>,
}

/// What opens, ends or breaks something, and what is pasted from documents.
const ODD: [&str; 36] = [
    "",
    "=",
    ":",
    "(",
    ")",
    "[",
    "]",
    "{",
    "}",
    "\"",
    "'",
    "\\",
    "\\\n",
    "\r\n",
    "\t",
    "#",
    "$",
    "@",
    "%",
    "/",
    ",",
    "-",
    "--",
    "<",
    ".",
    "é",
    "\u{a0}",
    "“",
    "–",
    "\u{feff}",
    "１",
    "😀",
    "-1",
    "0",
    "4294967296",
    "99999999999999999999",
];

/// Longer lines do not become parents.
const LONGEST_PARENT: usize = 120;

impl Dialect {
    pub fn parse(name: &str) -> Option<Dialect> {
        match name {
            "pcs" => Some(Dialect::Pcs),
            "crm" => Some(Dialect::Crm),
            _ => None,
        }
    }

    fn samples(self) -> Vec<Vec<String>> {
        let (own, more) = match self {
            Dialect::Pcs => (include_str!("lines/pcs.txt").repeat(8), pcs::syntax::examples()),
            Dialect::Crm => (include_str!("lines/crm.txt").to_owned(), Vec::new()),
        };
        let lines = own.lines().chain(more.iter().map(String::as_str));
        lines.map(|line| line.split(' ').map(str::to_owned).collect()).collect()
    }

    fn accepts(self, words: &[String], number: u64) -> bool {
        if self == Dialect::Pcs {
            // looking through the usage takes a hundred times as long as the rest
            assert!(!number.is_multiple_of(1024) || !pcs::syntax::advice(words).is_empty());
            return pcs::syntax::is_read(words);
        }
        let read = language::statements(&words.join(" "))
            .and_then(|all| all.iter().try_for_each(|it| language::object(it, &Nobody).map(drop)));
        read.inspect_err(|fault| assert!(fault.place.line > 0 && fault.place.column > 0, "no place: {fault}"))
            .is_ok()
    }
}

/// Feeds so many lines; the same seed gives the same ones.
pub fn run(dialect: Dialect, seed: u64, count: u64) -> Report {
    let samples = dialect.samples();
    let (mut parents, vocabulary) = (samples.clone(), samples.concat());
    let (mut random, mut report, mut words) = (Random::new(seed), Report::default(), Vec::new());
    for number in 0..count {
        let at = random.below(parents.len());
        // now and then a line starts anew, or all would drift to what is easiest to accept
        words.clone_from(if random.below(8) == 0 { &samples[at] } else { &parents[at] });
        (0..=random.below(3)).for_each(|_| mutate(&mut words, &vocabulary, &mut random));
        match catch_unwind(|| dialect.accepts(&words, number)) {
            Ok(true) => {
                report.accepted += 1;
                if words[0] == samples[at][0]
                    && words.iter().map(|word| word.len() + 1).sum::<usize>() < LONGEST_PARENT
                {
                    std::mem::swap(&mut parents[at], &mut words);
                }
            }
            Ok(false) => {}
            Err(_) => report.panics.push(format!("{words:?}")),
        }
        if report.panics.len() == 10 {
            break;
        }
    }
    report
}

/// At least one word stays.
fn mutate(words: &mut Vec<String>, vocabulary: &[String], random: &mut Random) {
    // mostly behind the words that choose the parser
    let at = random.below(words.len()).max(random.below(words.len()));
    let other = match random.below(3) {
        0 => ODD[random.below(ODD.len())],
        1 => &words[random.below(words.len())].clone(),
        _ => &vocabulary[random.below(vocabulary.len())],
    };
    let cut =
        (0..=random.below(words[at].len() + 1)).rfind(|cut| words[at].is_char_boundary(*cut)).unwrap_or(0);
    match random.below(7) {
        0 if at > 0 => drop(words.remove(at)),
        1 => words.truncate(at.max(1)),
        2 => words.insert(at + 1, other.to_owned()),
        3 => other.clone_into(&mut words[at]),
        4 => words[at].replace_range(cut.., other),
        5 => words[at].replace_range(..cut, other),
        _ => words[at].insert_str(cut, ODD[random.below(ODD.len())]),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parsers_take_some_lines_refuse_others_and_never_panic() {
        for dialect in [Dialect::Pcs, Dialect::Crm] {
            let report = run(dialect, 1, 10_000);
            assert!(
                report.panics.is_empty() && (500..9500).contains(&report.accepted),
                "{dialect:?}: {report:?}"
            );
        }
    }
}
