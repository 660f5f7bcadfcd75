//! Blocks of commands in a page.

/// Stands before the output of each command.
pub const MARK: char = '\u{1e}';

/// Their exit codes say what they have found, and not whether they worked.
const VERDICTS: [&str; 2] = ["systole doctor", "systole survive"];

const DAYS: [&str; 7] = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"];

/// Lines that belong together: they are typed into one shell.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Block {
    pub page: String,
    pub line: usize,
    pub steps: Vec<Step>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Step {
    pub typed: String,
    /// Lines of its output that the page shows.
    pub shown: Vec<String>,
}

/// All indented and fenced blocks. Where lines begin with `$`, the others are output.
pub fn blocks(page: &str, text: &str) -> Vec<Block> {
    let (mut found, mut lines): (Vec<Block>, Vec<(usize, &str)>) = (Vec::new(), Vec::new());
    let (mut fenced, mut was_blank) = (false, true);
    let mut rest = (1..).zip(text.lines().chain([""])).peekable();
    while let Some((number, line)) = rest.next() {
        let goes_on = !lines.is_empty() && rest.peek().is_some_and(|(_, next)| next.starts_with("    "));
        let is_fence = line.trim_start().starts_with("```");
        fenced ^= is_fence;
        let inside = match line.strip_prefix("    ") {
            _ if is_fence => None,
            _ if fenced || line.is_empty() && goes_on => Some(line),
            code => code.filter(|_| was_blank || !lines.is_empty()),
        };
        match inside {
            Some(code) => lines.push((number, code)),
            None if !lines.is_empty() => found.push(block(page, &std::mem::take(&mut lines))),
            None => {}
        }
        was_blank = line.is_empty();
    }
    found
}

fn block(page: &str, lines: &[(usize, &str)]) -> Block {
    let has_prompt = lines.iter().any(|(_, line)| line.starts_with("$ "));
    let mut steps: Vec<Step> = Vec::new();
    for (_, line) in lines {
        let typed = if has_prompt { line.strip_prefix("$ ") } else { Some(*line) };
        match (typed, steps.last_mut()) {
            (_, Some(last)) if last.typed.ends_with('\\') => last.typed.push_str(&format!("\n{line}")),
            (Some(typed), _) => steps.push(Step { typed: typed.to_owned(), shown: Vec::new() }),
            (None, Some(last)) => last.shown.push((*line).to_owned()),
            (None, None) => {}
        }
    }
    Block { page: page.to_owned(), line: lines[0].0, steps }
}

impl Block {
    pub fn place(&self) -> String {
        format!("{}:{}", self.page, self.line)
    }

    pub fn text(&self) -> String {
        self.steps.iter().map(|step| step.typed.as_str()).collect::<Vec<_>>().join("\n")
    }

    pub fn begins(&self, with: &str) -> bool {
        self.text().starts_with(with)
    }

    /// For a shell that ends at the first failure.
    pub fn script(&self) -> String {
        let typed =
            self.steps.iter().map(|step| match VERDICTS.iter().any(|it| step.typed.starts_with(it)) {
                true => format!("printf '\\036'\n{{ {}\n}} || [ $? -le 3 ]\n", step.typed),
                false => format!("printf '\\036'\n{}\n", step.typed),
            });
        format!("exec 2>&1\n{}", typed.collect::<String>())
    }

    /// With other words in the place of some.
    pub fn with(&self, words: &[(&str, &str)]) -> Block {
        let mut block = self.clone();
        for step in &mut block.steps {
            step.typed = words.iter().fold(step.typed.clone(), |typed, (old, new)| typed.replace(old, new));
        }
        block
    }

    /// The command that did not succeed, with its output.
    pub fn failed(&self, said: &str) -> String {
        let outputs: Vec<&str> = said.split(MARK).skip(1).collect();
        let step = outputs.len().checked_sub(1).and_then(|last| self.steps.get(last));
        let typed = step.map_or("", |step| step.typed.as_str());
        format!("{typed}: failed: {}", outputs.last().copied().unwrap_or(said))
    }
}

/// Whether a line of a page is in an output, but for numbers, times and identifiers.
pub fn is_shown(line: &str, output: &str) -> bool {
    let wanted = plain(line);
    output.lines().any(|said| plain(said) == wanted)
}

fn plain(line: &str) -> String {
    let word = |word: &str| {
        let is_number = word.trim_start_matches('(').starts_with(|first: char| first.is_ascii_digit());
        let is_id = word.len() == 32 && word.bytes().all(|digit| digit.is_ascii_hexdigit());
        if is_number || is_id || DAYS.contains(&word) { "#".to_owned() } else { word.to_owned() }
    };
    line.split_whitespace().map(word).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn blocks_are_found_with_what_they_show() {
        let text = "Text\n\n    one \\\n      more\n    two    # why\n\n- item\n    no code\n\n    $ say\n    it took 3 s\n";
        let found = blocks("p", text);
        let typed: Vec<Vec<&str>> =
            found.iter().map(|block| block.steps.iter().map(|step| step.typed.as_str()).collect()).collect();
        assert_eq!(typed, [vec!["one \\\n  more", "two    # why"], vec!["say"]]);
        assert_eq!((found[0].line, found[1].steps[0].shown.as_slice()), (3, &["it took 3 s".to_owned()][..]));
    }

    #[test]
    fn an_empty_line_does_not_end_a_block() {
        let texts: Vec<String> =
            blocks("p", "    one\n\n    two\n\nText\n").iter().map(Block::text).collect();
        assert_eq!(texts, ["one\n\ntwo"]);
    }

    #[test]
    fn numbers_may_differ_and_words_may_not() {
        let output = "first\n  it   took 0.4 s on Thu\n";
        assert!(is_shown("it took 3 s on Mon", output) && !is_shown("it lasted 3 s on Mon", output));
    }

    #[test]
    fn the_command_that_failed_is_named() {
        let block = &blocks("p", "    one\n    two\n")[0];
        assert_eq!(block.failed("\u{1e}fine\n\u{1e}no\n"), "two: failed: no\n");
    }
}
