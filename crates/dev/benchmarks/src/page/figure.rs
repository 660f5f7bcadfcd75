//! Measured values, and the tables that are made of them.

use std::collections::BTreeSet;

use system_tests::figures::median;

pub const SYSTOLE: &str = "Systole";
pub const PACEMAKER: &str = "Pacemaker";

/// One measurement. Several for the same cell are its runs.
#[derive(Clone, Debug, PartialEq)]
pub struct Figure {
    pub row: String,
    pub column: String,
    pub value: f64,
}

impl Figure {
    pub fn new(row: &str, column: &str, value: f64) -> Figure {
        Figure { row: row.to_owned(), column: column.to_owned(), value }
    }

    pub fn pair(row: &str, own: f64, reference: f64) -> [Figure; 2] {
        [Figure::new(row, SYSTOLE, own), Figure::new(row, PACEMAKER, reference)]
    }

    pub fn to_line(&self) -> String {
        format!("{}\t{}\t{}\n", self.row, self.column, self.value)
    }

    pub fn from_line(line: &str) -> Option<Figure> {
        let mut fields = line.split('\t');
        Some(Figure::new(fields.next()?, fields.next()?, fields.next()?.parse().ok()?))
    }
}

/// Medians, and Pacemaker's divided by Systole's.
pub fn side_by_side(figures: &[Figure]) -> String {
    table(["measurement", SYSTOLE, PACEMAKER, "ratio"].into_iter(), figures, |row| {
        let [own, reference] =
            [SYSTOLE, PACEMAKER].map(|side| values(figures, row, side).map(|it| median(&it)));
        let ratio = own.zip(reference).map(|(own, reference)| reference / own);
        Vec::from([own, reference, ratio].map(|value| value.map(rounded).unwrap_or_default()))
    })
}

/// Means with their range, in seconds. `rows` has the name of each row in the figures, and its heading.
pub fn outages(figures: &[Figure], rows: &[(&str, &str)]) -> String {
    let cell = |mut runs: Vec<f64>| {
        runs.sort_by(f64::total_cmp);
        let mean = runs.iter().sum::<f64>() / runs.len() as f64;
        format!("{mean:.1} s ({:.1} to {:.1})", runs[0], runs[runs.len() - 1])
    };
    let of_row = |&(name, heading): &(&str, &str)| {
        Vec::from_iter(
            figures.iter().filter(|it| it.row == name).map(|it| Figure::new(heading, &it.column, it.value)),
        )
    };
    with_all_columns("setup", &Vec::from_iter(rows.iter().flat_map(of_row)), cell)
}

/// Medians with at least two significant digits.
pub fn by_column(figures: &[Figure]) -> String {
    let cell = |runs: Vec<f64>| {
        let value = median(&runs);
        format!("{value:.*}", [10.0, 1.0, 0.1, 0.01].into_iter().filter(|it| value < *it).count())
    };
    with_all_columns("measurement", figures, cell)
}

/// The columns are in the order of their first figure.
fn with_all_columns(corner: &str, figures: &[Figure], cell: fn(Vec<f64>) -> String) -> String {
    let mut seen = BTreeSet::new();
    let columns = Vec::from_iter(figures.iter().map(|it| it.column.as_str()).filter(|it| seen.insert(*it)));
    table([corner].into_iter().chain(columns.iter().copied()), figures, |row| {
        columns.iter().map(|column| values(figures, row, column).map(cell).unwrap_or_default()).collect()
    })
}

fn values(figures: &[Figure], row: &str, column: &str) -> Option<Vec<f64>> {
    let runs = figures.iter().filter(|it| it.row == row && it.column == column);
    Some(Vec::from_iter(runs.map(|it| it.value))).filter(|it| !it.is_empty())
}

/// The rows are in the order of their first figure.
fn table<'a>(
    headings: impl Iterator<Item = &'a str>,
    figures: &[Figure],
    cells: impl Fn(&str) -> Vec<String>,
) -> String {
    let headings = Vec::from_iter(headings);
    let mut text = format!("| {} |\n| --- |{}\n", headings.join(" | "), " ---: |".repeat(headings.len() - 1));
    for (index, Figure { row, .. }) in figures.iter().enumerate() {
        if figures[..index].iter().all(|it| it.row != *row) {
            text += &format!("| {row} | {} |\n", cells(row).join(" | "));
        }
    }
    text
}

fn rounded(value: f64) -> String {
    let digits = usize::from(value < 10.0) + usize::from(value < 1.0);
    format!("{value:.digits$}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn runs_of_a_cell_are_summed_up_and_a_missing_cell_stays_empty() {
        let mut figures =
            [(0.25, 30.0), (9.0, 20.0), (0.5, 10.0)].map(|(a, b)| Figure::pair("start", a, b)).concat();
        figures.push(Figure::new("size", SYSTOLE, 2.0));
        assert!(side_by_side(&figures).ends_with("| start | 0.50 | 20 | 40 |\n| size | 2.0 |  |  |\n"));
        assert_eq!(
            outages(&figures, &[("size", "first"), ("start", "second")]),
            "| setup | Systole | Pacemaker |\n| --- | ---: | ---: |\n| first | 2.0 s (2.0 to 2.0) |  |\n\
             | second | 3.2 s (0.2 to 9.0) | 20.0 s (10.0 to 30.0) |\n"
        );
        assert_eq!(Figure::from_line(figures[0].to_line().trim_end()).as_ref(), figures.first());
    }
}
