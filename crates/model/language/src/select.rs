//! Which objects `show`, `edit`, `save` and `filter` are about (rule 5e.5.3).

use std::collections::BTreeMap;

use xml::{Document, NodeId};

use super::show::{Listed, objects};

/// The objects that the words name, in the order of the listing: ids with `*` and `?`, `type:KIND`, `tag:TAG`,
/// `related:ID`, `related:AGENT`, `changed`, joined by `and` and `or`. No words mean all.
///
/// # Errors
/// The first id that nothing has.
pub fn select(document: &Document, original: &Document, words: &[&str]) -> Result<Vec<Listed>, String> {
    let all = objects(document);
    if words.is_empty() {
        return Ok(all);
    }
    let mut chosen: Vec<bool> = vec![false; all.len()];
    // what stood before an `and`, until the next term has been read
    let mut both: Option<Vec<bool>> = None;
    for word in words {
        match *word {
            "or" => continue,
            "and" => {
                both = Some(std::mem::replace(&mut chosen, vec![false; all.len()]));
                continue;
            }
            term => add(document, original, &all, term, &mut chosen)?,
        }
        if let Some(before) = both.take() {
            chosen.iter_mut().zip(before).for_each(|(now, before)| *now &= before);
        }
    }
    let chosen = both.unwrap_or(chosen);
    Ok(all.into_iter().zip(chosen).filter_map(|(object, chosen)| chosen.then_some(object)).collect())
}

fn add(
    document: &Document,
    original: &Document,
    all: &[Listed],
    term: &str,
    chosen: &mut [bool],
) -> Result<(), String> {
    let mut mark = |wanted: &dyn Fn(&Listed) -> bool| {
        let mut found = false;
        for (_, chosen) in all.iter().zip(chosen.iter_mut()).filter(|(object, _)| wanted(object)) {
            (*chosen, found) = (true, true);
        }
        found
    };
    if term == "changed" {
        let before = objects(original);
        let before: BTreeMap<_, _> = before.iter().map(|it| ((&it.kind, &it.id), it.element)).collect();
        mark(&|it| {
            before.get(&(&it.kind, &it.id)).is_none_or(|old| !document.same(it.element, original, *old))
        });
    } else if let Some(kind) = term.strip_prefix("type:") {
        mark(&|object| object.kind == kind);
    } else if let Some(tag) = term.strip_prefix("tag:") {
        let members = members_of_tag(document, all, tag);
        mark(&|object| members.contains(&object.id));
    } else if let Some(name) = term.strip_prefix("related:") {
        mark(&|object| {
            object.is_called(name)
                || is_about(document, object.element, name)
                || has_agent(document, object.element, name)
        });
    } else if !mark(&|object| object.is_called(term)) {
        return Err(term.to_owned());
    }
    Ok(())
}

fn members_of_tag(document: &Document, all: &[Listed], tag: &str) -> Vec<String> {
    let tags = all.iter().filter(|object| object.kind == "tag" && object.id == tag);
    let references = tags.flat_map(|tag| document.children(tag.element));
    references.filter_map(|reference| document.attribute(reference, "id").map(str::to_owned)).collect()
}

/// Whether a constraint, a tag or a container names the resource.
fn is_about(document: &Document, element: NodeId, id: &str) -> bool {
    let named = |element: NodeId, names: &[&str]| {
        names.iter().any(|name| document.attribute(element, name) == Some(id))
    };
    match document.name(element) {
        "rsc_location" | "rsc_colocation" | "rsc_order" | "rsc_ticket" => {
            named(element, &["rsc", "with-rsc", "first", "then"])
                || document
                    .descendants(element)
                    .any(|one| document.name(one) == "resource_ref" && named(one, &["id"]))
        }
        "tag" => document.children(element).any(|one| named(one, &["id"])),
        "group" | "clone" | "master" | "bundle" => document.descendants(element).any(|one| {
            matches!(document.name(one), "primitive" | "group" | "clone" | "master") && named(one, &["id"])
        }),
        _ => false,
    }
}

/// `CLASS:PROVIDER:TYPE`, `CLASS:TYPE` or `TYPE`.
fn has_agent(document: &Document, element: NodeId, agent: &str) -> bool {
    let attribute = |name: &str| document.attribute(element, name);
    match agent.split(':').collect::<Vec<_>>()[..] {
        [class, provider, kind] => {
            attribute("type") == Some(kind)
                && attribute("provider") == Some(provider)
                && attribute("class") == Some(class)
        }
        [class, kind] => attribute("type") == Some(kind) && attribute("class") == Some(class),
        [kind] => !kind.is_empty() && attribute("type") == Some(kind),
        _ => false,
    }
}

/// Whether a text fits a pattern with `*` and `?`.
pub fn fits(pattern: &str, text: &str) -> bool {
    let (pattern, text): (Vec<char>, Vec<char>) = (pattern.chars().collect(), text.chars().collect());
    // where to go on when what follows the last star did not fit
    let (mut at, mut from, mut star) = (0, 0, None);
    while from < text.len() {
        match pattern.get(at) {
            Some('*') => {
                star = Some((at + 1, from));
                at += 1;
            }
            Some(one) if *one == '?' || *one == text[from] => {
                at += 1;
                from += 1;
            }
            _ => match star {
                Some((after, begun)) => {
                    star = Some((after, begun + 1));
                    (at, from) = (after, begun + 1);
                }
                None => return false,
            },
        }
    }
    pattern[at..].iter().all(|rest| *rest == '*')
}

#[cfg(test)]
mod tests {
    use super::*;

    const CIB: &str = r#"<cib><configuration><crm_config/><nodes><node id="1" uname="ant"/></nodes><resources>
        <primitive id="a1" class="ocf" provider="heartbeat" type="Dummy"/>
        <group id="g"><primitive id="a2" class="ocf" provider="pacemaker" type="Dummy"/></group></resources>
        <constraints><rsc_location id="l" rsc="a1" node="ant" score="1"/></constraints>
        <tags><tag id="t"><obj_ref id="a1"/></tag></tags></configuration></cib>"#;

    fn ids(words: &[&str]) -> Result<Vec<String>, String> {
        let document = Document::parse(CIB).unwrap();
        let found = select(&document, &document, words)?;
        Ok(found.into_iter().map(|object| object.id).collect())
    }

    #[test]
    fn terms_are_joined_from_the_left() {
        assert_eq!(ids(&["a*"]).unwrap(), ["1", "a1", "a2"]);
        assert_eq!(ids(&["type:primitive", "and", "tag:t"]).unwrap(), ["a1"]);
        assert_eq!(ids(&["type:group", "or", "type:location"]).unwrap(), ["g", "l"]);
        assert_eq!(ids(&["related:a1"]).unwrap(), ["a1", "t", "l"]);
        assert_eq!(ids(&["related:ocf:pacemaker:Dummy"]).unwrap(), ["a2"]);
        assert_eq!(ids(&["changed"]).unwrap(), Vec::<String>::new());
        assert_eq!(ids(&["ant"]).unwrap(), ["1"]);
        assert_eq!(ids(&["a1", "nosuch"]).unwrap_err(), "nosuch");
    }

    #[test]
    fn patterns_fit_whole_texts() {
        assert!(fits("passw*", "password") && fits("*", "") && fits("a?c*e", "abcdde"));
        assert!(!fits("passw*", "my-password") && !fits("a?", "a"));
    }
}
