//! Which volume groups this host could activate.

use std::collections::BTreeMap;

use api::Visibility;

use super::Tool;

/// The volume groups of which it sees a disk, also those that belong to another host. LVM takes no lock, and repairs nothing.
///
/// # Errors
/// Why LVM could not be asked.
pub async fn read(tool: &mut Tool) -> Result<BTreeMap<String, Visibility>, String> {
    // --all also turns off the hints, which hide a disk that another host has initialised
    let options = "--all --readonly --foreign --noheadings --nosuffix --units b --separator : \
                   --options vg_name,vg_missing_pv_count,pv_size,dev_size";
    Ok(parse(&tool.run("pvs", &Vec::from_iter(options.split_whitespace())).await?))
}

fn parse(text: &str) -> BTreeMap<String, Visibility> {
    let mut all = BTreeMap::new();
    for line in text.lines() {
        let [name, missing, needed, size] = Vec::from_iter(line.trim().split(':'))[..] else { continue };
        let visibility = match [missing, needed, size].map(|it| it.parse::<u64>().ok()) {
            [Some(1..), ..] => Visibility::Partial,
            [Some(0), Some(needed), Some(size)] if size < needed => Visibility::TooSmall,
            [Some(0), Some(_), Some(_)] => Visibility::Visible,
            _ => Visibility::Unknown,
        };
        let known = all.entry(name.to_owned()).or_insert(visibility);
        if *known == Visibility::Visible {
            *known = visibility;
        }
    }
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_worst_disk_of_a_group_counts() {
        let text = "  :0:512:512\n  whole:0:508:512\n  grown:0:1020:512\n  grown:0:508:512\n  half:1:508:512\n  half:1:508:0\n  odd:x:1:1\n";
        let all = parse(text);
        assert_eq!(
            ["whole", "grown", "half", "odd"].map(|name| all[name]),
            [Visibility::Visible, Visibility::TooSmall, Visibility::Partial, Visibility::Unknown]
        );
    }
}
