//! The programs that have asked logind to block a reboot. Without a terminal, `systemctl reboot` ignores them.

use crate::program::output;

/// How the note of a job that waits for them begins.
pub const INHIBITED: &str = "its reboot is inhibited by ";

/// That note, if there are any. A host without logind has none.
pub(super) fn note() -> Option<String> {
    let manager = ["org.freedesktop.login1", "/org/freedesktop/login1", "org.freedesktop.login1.Manager"];
    let holders = holders(&output(&[&["busctl", "call"], &manager[..], &["ListInhibitors"]].concat()).ok()?);
    (!holders.is_empty()).then(|| format!("{INHIBITED}{}", holders.join(", ")))
}

/// Each entry of the answer is `"WHAT" "WHO" "WHY" "MODE" UID PID`. logind itself waits for those of the mode `delay`.
fn holders(answer: &str) -> Vec<String> {
    const MAX_HOLDERS: usize = 5;
    let answer = answer.replace(r"\\", r"\134").replace("\\\"", "'").replace(r"\'", "'");
    let fields = Vec::from_iter(answer.split('"').skip(1));
    let holder = |entry: &[&str]| {
        let [what, _, who, _, why, _, mode, ids] = entry else { return None };
        let pid = ids.split_whitespace().nth(1)?;
        (mode.starts_with("block") && what.split(':').any(|it| it == "shutdown"))
            .then(|| format!("{who:.100} (process {pid}: {why:.100})"))
    };
    fields.chunks(8).filter_map(holder).take(MAX_HOLDERS).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_locks_that_block_a_shutdown_count() {
        let answer = r#"a(ssssuu) 3 "shutdown" "a\\" "" "delay" 0 1 "sleep" "b" "" "block" 0 2 "idle:shutdown" "backup" "a \"full\" one" "block" 0 3"#;
        assert_eq!(holders(answer), ["backup (process 3: a 'full' one)"]);
        assert!((0..answer.len()).all(|end| holders(&answer[..end]).is_empty()));
    }
}
