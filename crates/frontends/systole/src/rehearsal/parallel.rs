//! Runs simulations on all processors, and shows their progress.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};

use commands::progress::Progress;
use simulator::rehearsal::Rehearsal;

/// Limits memory: each worker has its own copies of the cluster, and all workers together get so many primitives.
const PRIMITIVES_AT_ONCE: usize = 2_500;

/// The results are in order.
pub fn try_all<T: Send>(
    begun: &Rehearsal,
    count: usize,
    trial: impl Fn(&Rehearsal, usize) -> T + Sync,
) -> Vec<T> {
    let processors = std::thread::available_parallelism().map_or(1, usize::from);
    let workers = (PRIMITIVES_AT_ONCE / begun.size().max(1)).clamp(1, processors).min(count);
    let (next, progress) = (AtomicUsize::new(0), Progress::default());
    let work = |own: Rehearsal| -> Vec<(usize, T)> {
        let indices = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed));
        let one = |index| {
            progress.show(&format!("Simulation {} of {count}", index + 1));
            (index, trial(&own, index))
        };
        indices.take_while(|index| *index < count).map(one).collect()
    };
    let found: BTreeMap<usize, T> = std::thread::scope(|scope| {
        let copies = std::iter::repeat_n(begun, workers).cloned();
        let threads: Vec<_> = copies.map(|own| scope.spawn(|| work(own))).collect();
        threads
            .into_iter()
            .flat_map(|thread| thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
            .collect()
    });
    found.into_values().collect()
}
