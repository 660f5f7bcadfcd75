//! Tests with many cases play a fixed sample in a plain `cargo test`, and all of them in the soak.

use std::sync::atomic::{AtomicUsize, Ordering};

/// An environment variable: if it is set, no test takes a sample.
pub const ALL_CASES: &str = "SYSTOLE_ALL_CASES";

/// Whether all cases are played. Recording needs them too.
pub fn is_complete() -> bool {
    [ALL_CASES, "UPDATE"].iter().any(|name| std::env::var_os(name).is_some())
}

/// The size of a search: `quick` in a plain `cargo test`.
pub fn size<T>(quick: T, complete: T) -> T {
    if is_complete() { complete } else { quick }
}

/// One case in `step`, beginning with the first.
pub fn every<T>(step: usize, cases: impl IntoIterator<Item = T>) -> impl Iterator<Item = T> {
    cases.into_iter().step_by(size(step, 1))
}

/// What `check` finds wrong with the cases, in their order. It uses all processors.
pub fn problems<T: Sync>(cases: &[T], check: impl Fn(&T) -> Option<String> + Sync) -> Vec<String> {
    let next = AtomicUsize::new(0);
    let work = || {
        let indexes = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed));
        Vec::from_iter(indexes.map_while(|index| Some((index, check(cases.get(index)?)))))
    };
    let mut found = std::thread::scope(|scope| {
        let count = std::thread::available_parallelism().map_or(1, usize::from);
        let threads = Vec::from_iter((0..count).map(|_| scope.spawn(work)));
        Vec::from_iter(threads.into_iter().flat_map(|it| it.join().expect("no check panics")))
    });
    found.sort();
    found.into_iter().filter_map(|(_, problem)| problem).collect()
}

#[cfg(test)]
mod tests {
    #[test]
    fn each_case_is_checked_once() {
        let found = super::problems(&Vec::from_iter(0..100), |it| (it % 33 == 0).then(|| it.to_string()));
        assert_eq!(found, ["0", "33", "66", "99"]);
    }
}
