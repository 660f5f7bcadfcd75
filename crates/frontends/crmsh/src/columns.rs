//! Names side by side, as many as a terminal of eighty characters takes.

const WIDTH: usize = 80;

/// Line after line, as `ls` would with `-x`.
fn lines<T: AsRef<str>>(names: &[T]) -> String {
    let longest = names.iter().map(|name| name.as_ref().chars().count()).max().unwrap_or(0).max(8);
    let count = (WIDTH / (longest + 2)).max(1);
    let width = WIDTH / count;
    let line = |names: &[T]| {
        let last = names.len() - 1;
        let cell = |(index, name): (usize, &T)| match index {
            // what ends a full line needs no blanks behind it
            index if index == last && names.len() == count => name.as_ref().to_owned(),
            _ => format!("{:<width$}", name.as_ref()),
        };
        names.iter().enumerate().map(cell).collect::<String>() + "\n"
    };
    names.chunks(count).map(line).collect()
}

/// Three columns, each read from the top; what is left over begins a fourth.
pub fn three(names: &[&str]) -> String {
    let width = names.iter().map(|name| name.len()).max().unwrap_or(0).max(16) + 2;
    let rows = (names.len() / 3).max(1);
    let row = |row: usize| {
        let cells = names.iter().skip(row).step_by(rows).map(|name| format!("{name:<width$} "));
        cells.collect::<String>() + "\n"
    };
    (0..rows).map(row).collect()
}

pub fn print<T: AsRef<str>>(names: &[T]) {
    print!("{}", lines(names));
}

/// In columns, or one a line as with `-R`.
pub fn list<T: AsRef<str>>(names: &[T], one_a_line: bool) {
    match one_a_line {
        true => names.iter().for_each(|name| println!("{}", name.as_ref())),
        false => print(names),
    }
}
