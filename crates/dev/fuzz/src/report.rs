//! Reports for `systole incidents`, as one text in which a line `==> NAME` begins each file.

use commands::past::report::Report;
use commands::past::{self, Past};
use random::Random;

use crate::target::{Features, Target, template};

const MARK: &str = "==> ";

/// Two scheduler inputs of a split test cluster, and one log line of each kind.
const FIRST: &str = include_str!("../corpus/report/split.txt");

/// Numbers, times and separators at their extremes, and the marks of other formats.
const WORDS: [&str; 19] = [
    "",
    "0",
    "-1",
    "18446744073709551615",
    "9223372036854775807",
    "9999-12-31T23:59:59-2359",
    "Feb 29 24:60:60.999999999999",
    "ü",
    "(",
    ":",
    "|",
    "\n",
    "\0\x1b[",
    "\n-- Reboot --\n",
    "\n#==[ Log File ]==#\n# messages\n",
    "\n__CURSOR=\n__REALTIME_TIMESTAMP=1700000000000000\nMESSAGE=",
    "\n{\n\"MESSAGE\" : ",
    "\n1700000000.5 ",
    "\n> 12月 31 23:59:59 ",
];

/// Names and contents.
fn files(text: &str) -> impl Iterator<Item = (&str, &str)> {
    let is_plain = |name: &str| {
        name.len() < 100
            && name.starts_with('p')
            && name.chars().all(|it| it.is_ascii_alphanumeric() || "-.".contains(it))
    };
    text.split(MARK).filter_map(|file| file.split_once('\n')).filter(move |(name, _)| is_plain(name))
}

pub(crate) fn feed(input: &[u8]) -> Features {
    let folder = tempfile::tempdir().expect("a temporary folder can be made");
    for (name, content) in files(&String::from_utf8_lossy(input)) {
        std::fs::write(folder.path().join(name), content).expect("its files can be written");
    }
    let Ok(report) = Report::open(folder.path()) else { return Features::new() };
    let past = Past::of_report(report, None);
    let mut incidents = past.incidents(&(0..=u64::MAX));
    past::explain(&mut incidents, &past.context, 2, &|_| (), |name, time| past.input(name, time));
    incidents.iter().map(|it| template(&it.cause)).collect()
}

/// Changes some files of a report: an input as a tree, a log by its lines and words.
pub(crate) fn mutate(parents: &[Vec<u8>], random: &mut Random) -> Vec<u8> {
    let reports = Vec::from_iter(parents.iter().filter(|it| it.starts_with(MARK.as_bytes())));
    let parent = random.pick(&reports).map_or(FIRST.into(), |it| String::from_utf8_lossy(it));
    let mut result = Vec::new();
    for (name, content) in files(&parent) {
        result.extend(format!("{MARK}{name}\n").bytes());
        result.extend(match random.below(3) {
            0 => content.into(),
            _ if content.starts_with('<') => crate::mutate::mutate(Target::Cib, &[content.into()], random),
            _ => mutate_log(content, random).into_bytes(),
        });
    }
    result
}

fn mutate_log(log: &str, random: &mut Random) -> String {
    let mut lines = Vec::from_iter(log.split('\n').map(str::to_owned));
    for _ in 0..=random.below(30) {
        let (at, other) = (random.below(lines.len()), random.below(lines.len()));
        if random.below(4) == 0 {
            lines[at] = lines[other].clone();
            continue;
        }
        let pieces =
            |line: usize| Vec::from_iter(lines[line].split_inclusive([' ', '_', '=', ':', '(', '[']));
        let (mut words, others) = (pieces(at), pieces(other));
        let new = random.pick(if at % 2 == 0 { &others } else { &WORDS }).copied().unwrap_or_default();
        let place = random.below(words.len() + 1);
        // a number keeps the separator that follows it
        let end = words.get(place).and_then(|it| it.get(it.len() - 1..)).filter(|_| at % 2 == 1);
        words.splice(place..words.len().min(place + 1), [new, end.unwrap_or_default()]);
        lines[at] = words.concat();
    }
    lines.join("\n")
}
