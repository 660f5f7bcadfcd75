//! `iso8601`: dates, periods and durations as rules understand them (rule 5a.15).

use std::process::ExitCode;

use cib::iso8601::{DateForm, DateTime, Duration, Period, Surroundings};
use commands::options::{Given, Table, flag, value};
use commands::output::Output;
use commands::{Problem, clock, tool, usage};

pub const TABLE: Table = Table {
    tool: "iso8601",
    effect: commands::Effect::Reads,
    about: "show and check ISO 8601 dates, periods and durations",
    options: &[
        flag('n', "now", "Show the current date and time"),
        value('d', "date", "DATE", "Read a date with or without time of day"),
        value('p', "period", "PERIOD", "Read a period: START/END, START/DURATION or DURATION/END"),
        value('D', "duration", "DURATION", "Read a duration; with a date also show when it ends"),
        value('E', "expected", "TEXT", "Exit code 1 unless the date (-n, -d) is shown as this text"),
        flag('s', "seconds", "Show dates as seconds since the beginning of the year 0"),
        flag('S', "epoch", "Show dates as seconds since 1970"),
        flag('L', "local", "Show dates in the time zone that they are given in"),
        flag('O', "ordinal", "Show dates by the day of the year"),
        flag('W', "week", "Show dates by the week of the year"),
    ],
    examples: &[
        "iso8601 -n",
        "iso8601 -d '2026-02-30'             (is it a date? exit code 2 if not)",
        "iso8601 -d 2026-01-31 -D P1M        (when does it end?)",
        "iso8601 -p 2026-01-01/P1W --week",
    ],
};

/// Not understood.
const INVALID: u8 = 2;

pub fn run(words: &[String]) -> ExitCode {
    tool(&TABLE, words, carry_out)
}

fn carry_out(given: &Given, out: &mut Output) -> Result<u8, Problem> {
    let commands = ["now", "date", "period", "duration"];
    if given.last_of(&commands).is_none() {
        return Err(usage("a command is needed: -n, -d DATE, -p PERIOD or -D DURATION (see --help)"));
    }
    let surroundings = Surroundings { now: clock::now() };
    let moment = moment(given, &surroundings, out)?;
    let duration = given.value("duration").map(|text| {
        Duration::parse(text)
            .map_err(|_| Problem::new(INVALID, format!("Invalid duration specified: {text}")))
    });
    let duration = duration.transpose()?;
    if let Some(duration) = duration {
        out.line(format!("Duration: {duration}"));
        out.xml.text("duration", &[], &duration.to_string());
    }
    period(given, &surroundings, out)?;
    if let (Some(moment), Some(duration)) = (moment, duration) {
        // a duration ends in the zone in which it began
        let ends = text_in_zone(&moment.plus(&duration), given);
        out.line(format!("Duration ends at: {ends}"));
        out.xml.text("duration_ends", &[], &ends);
    }
    let Some(expected) = given.value("expected") else { return Ok(0) };
    let Some(moment) = moment else { return Err(usage("--expected needs -n or -d")) };
    // a date that ends where a duration does is compared where it ends
    let moment = duration.map_or(moment, |duration| moment.plus(&duration));
    Ok(u8::from(text_of(&moment, given) != expected))
}

/// The date given, or the present one.
fn moment(given: &Given, surroundings: &Surroundings, out: &mut Output) -> Result<Option<DateTime>, Problem> {
    if let Some(text) = given.value("date") {
        let date = DateTime::parse(text, surroundings)
            .map_err(|_| Problem::new(INVALID, format!("Invalid date/time specified: {text}")))?;
        let shown = text_of(&date, given);
        out.line(format!("Date: {shown}"));
        out.xml.text("date", &[], &shown);
        return Ok(Some(date));
    }
    if given.has("now") {
        let now = clock::LOCAL.at(surroundings.now.timestamp());
        let shown = text_of(&now, given);
        out.line(format!("Current date/time: {shown}"));
        out.xml.text("current_date", &[], &shown);
        return Ok(Some(surroundings.now));
    }
    Ok(None)
}

fn period(given: &Given, surroundings: &Surroundings, out: &mut Output) -> Result<(), Problem> {
    let Some(text) = given.value("period") else { return Ok(()) };
    let period = Period::parse(text, surroundings)
        .map_err(|_| Problem::new(INVALID, format!("Invalid interval specified: {text}")))?;
    let (start, end) = (text_of(&period.start, given), text_of(&period.end, given));
    out.line(format!("Period: {start} to {end}"));
    out.xml.open("period", &[]);
    out.xml.text("start", &[], &start);
    out.xml.text("end", &[], &end);
    out.xml.close();
    Ok(())
}

/// In its own zone only if that is asked for.
fn text_of(date: &DateTime, given: &Given) -> String {
    text_in_zone(&if given.has("local") { *date } else { date.to_utc() }, given)
}

/// The date in its own zone.
fn text_in_zone(date: &DateTime, given: &Given) -> String {
    if given.has("epoch") {
        return date.timestamp().to_string();
    }
    if given.has("seconds") {
        return date.seconds_since_year_zero().to_string();
    }
    let form = match given.last_of(&["ordinal", "week"]) {
        Some("ordinal") => DateForm::Ordinal,
        Some(_) => DateForm::Week,
        None => DateForm::Calendar,
    };
    date.text(form)
}
