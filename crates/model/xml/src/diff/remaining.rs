//! Positions in a list from which items are removed, in logarithmic time.

/// A Fenwick tree of the removed items. An *index* refers to the original list, a *position* to what remains.
pub(super) struct Remaining(Vec<usize>);

impl Remaining {
    pub fn of(length: usize) -> Remaining {
        Remaining(vec![0; length])
    }

    /// At most once for each index.
    pub fn remove(&mut self, mut index: usize) {
        while let Some(count) = self.0.get_mut(index) {
            *count += 1;
            index |= index + 1;
        }
    }

    /// The number of items that remain before `index`.
    pub fn position(&self, index: usize) -> usize {
        let (mut position, mut end) = (index, index);
        while end > 0 {
            position -= self.0[end - 1];
            end &= end - 1;
        }
        position
    }

    /// The item that is now at `position`.
    pub fn index(&self, position: usize) -> Option<usize> {
        let (mut low, mut high) = (0, self.0.len());
        while low < high {
            let middle = usize::midpoint(low, high);
            if self.position(middle + 1) > position { high = middle } else { low = middle + 1 }
        }
        (low < self.0.len()).then_some(low)
    }
}
