//! Reading a command line without carrying it out, for fuzzing. Nothing here prints, or touches a file or a cluster.

use super::resource::{Family, Typed};
use super::{bundle, older, rule, strs, table, usage, words};

/// Whether the grammars of pcs accept these words: options, `name=value`, resources with their operations, bundles,
/// and both kinds of rules.
pub fn is_read(arguments: &[String]) -> bool {
    let Ok((options, words)) = words::split(arguments) else { return false };
    let words = older::today(&words).unwrap_or(words);
    let rule = words.iter().position(|word| word == "rule").map(|at| &words[at + 1..]);
    match (strs(&words).as_slice(), rule) {
        (["constraint", ..], Some(rule)) => {
            let settings = rule.iter().take_while(|word| word.contains('=')).count();
            rule::typed(&rule[settings..]).is_ok()
        }
        (_, Some(rule)) => rule::parse(&rule.join(" ")).is_ok_and(|rule| rule.problems(&[]).is_empty()),
        ([_, "bundle", verb, _, ..], _) => bundle::Wanted::read(&words[4..], *verb == "create").is_ok(),
        (["resource", "create", _, _, ..], _) => Typed::read(&words[4..], &options, Family::Resource).is_ok(),
        (["stonith", "create", _, _, ..], _) => Typed::read(&words[4..], &options, Family::Stonith).is_ok(),
        _ => words::pairs(words.get(3..).unwrap_or_default()).is_ok(),
    }
}

/// What pcs would say about the options of this command, else its usage.
pub fn advice(arguments: &[String]) -> String {
    let checked = words::split(arguments).and_then(|(options, words)| {
        table::find(&words).map_or(Ok(()), |call| call.check_options(&options)).map(|()| words)
    });
    checked
        .map_or_else(|failure| failure.text(&usage::of_command(arguments)), |words| usage::of_command(&words))
}

/// The examples of the help, without the word `pcs`.
pub fn examples() -> Vec<String> {
    let entries = table::GROUPS.iter().flat_map(table::Group::entries);
    entries.filter_map(|entry| entry.example.strip_prefix("pcs ")).map(str::to_owned).collect()
}
