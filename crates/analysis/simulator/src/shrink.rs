//! Makes a failing sequence of steps short.

/// Leaves out halves, quarters, … and at last single steps, as long as the rest still fails.
pub(crate) fn shrink<T: Clone>(steps: &[T], fails: impl Fn(&[T]) -> bool) -> Vec<T> {
    let mut best = steps.to_vec();
    let mut size = best.len().div_ceil(2);
    while size > 0 {
        let mut at = 0;
        while at < best.len() {
            let mut fewer = best.clone();
            fewer.drain(at..(at + size).min(best.len()));
            if fails(&fewer) { best = fewer } else { at += size }
        }
        size /= 2;
    }
    best
}
