use proptest::prelude::*;

use super::*;

fn seconds(time: &str) -> i64 {
    format!("{time}Z").parse::<jiff::Timestamp>().unwrap().as_second()
}

/// Logs that were copied at the end of 2026.
fn report(texts: &[&[u8]]) -> (Report, tempfile::TempDir) {
    let folder = tempfile::tempdir().unwrap();
    let copied = std::time::UNIX_EPOCH + std::time::Duration::from_secs(seconds("2026-12-20 12:00") as u64);
    for (index, text) in texts.iter().enumerate() {
        let path = folder.path().join(index.to_string());
        std::fs::write(&path, text).unwrap();
        std::fs::File::open(path).unwrap().set_modified(copied).unwrap();
    }
    (Report::open(folder.path()).unwrap(), folder)
}

fn each<T>(text: impl AsRef<[u8]>, of: impl Fn(&Line<'_>) -> T) -> Vec<T> {
    let mut all = Vec::new();
    read(&report(&[text.as_ref()]).0, None, |line| {
        all.push(of(line));
        true
    });
    all
}

fn parts(line: &Line<'_>) -> String {
    let level = line.level.map(|it| format!("{it:?}")).unwrap_or_default();
    [line.host, line.program, &level, line.function, line.message].join("|")
}

#[test]
fn the_layouts_of_all_programs_are_split() {
    for (line, expected) in [
        (
            "n1 pacemaker-controld  [2] (f@a.c:1) \tnotice: Up | a=1",
            "n1|pacemaker-controld|Notice|f|Up | a=1",
        ),
        ("n1 pacemaker-schedulerd[2] (f) \terror: a_b: up", "n1|pacemaker-schedulerd|Error|f|a_b: up"),
        ("[2] n1    pengine:   notice: LogAction:\t * Move", "n1|pengine|Notice|LogAction|* Move"),
        ("[2] n1 crmd: (  lrm.c:12  )  info: do_it:\tUp", "n1|crmd|Info|do_it|Up"),
        (
            "n1.example pengine[2]:  notice: LogActions: Stop a#011(n1)",
            "n1.example|pengine|Notice|LogActions|Stop a (n1)",
        ),
        ("n1 lrmd[2]: warning: web_stop_0: late", "n1|lrmd|Warning||web_stop_0: late"),
        ("n1 crmd: [2]: WARN: do_it: Up", "n1|crmd|Warning|do_it|Up"),
        ("n1 daemon.err /usr/sbin/sbd[2]: Late", "n1|sbd|Error||Late"),
        ("[2] n1 corosync notice  [TOTEM ] Up", "n1|corosync|Notice||[TOTEM ] Up"),
        ("[2] n1 corosyncwarning [MAIN  ] Up", "n1|corosync|Warning||[MAIN  ] Up"),
        ("corosync [TOTEM ] Up", "|corosync|||[TOTEM ] Up"),
        ("notice  [QUORUM] Up", "|corosync|Notice||[QUORUM] Up"),
        (" pgsql(db:0)[2]:    ERROR: pg_ctl: full", "|pgsql(db:0)|Error||pg_ctl: full"),
        ("n1 kernel: [  12.5] Out of memory", "n1|kernel|||Out of memory"),
        ("n1 init.scope[1]: Started", "n1|systemd|||Started"),
    ] {
        assert_eq!(each(format!("Mar  2 03:10:02 {line}"), parts), [expected], "{line}");
    }
    let others =
        "db(a)[2]:\t2016/06/02_10:00:00 ERROR: Full\n<29>1 2016-06-02T10:00:00Z n1 crmd 2 - -  notice: Up";
    assert_eq!(each(others, parts), ["n1|db(a)|Error||Full", "n1|crmd|Notice||Up"]);
    let no_logs =
        "Last change: Thu Mar 21 15:59:18 2019 by root via cibadmin\n2016-06-02T10:00:00Z INFO Installed: a";
    assert_eq!(each(no_logs, parts), [""; 0]);
}

#[test]
fn systoles_lines_are_not_pacemakers() {
    let log = "2026-03-02T03:10:02.123456Z  WARN daemon::journal: text
Mar 02 03:10:02 n1 pacemakerd[8]: 2026-03-02T03:10:02.123456Z  WARN daemon::journal: text
Mar 02 03:10:02.123 n1 pacemakerd          [8] (systole) warning: text
Mar 02 03:10:02 n1 pacemakerd[8]: warning: text kind=\"operation\"
Mar 02 03:10:02 n1 pacemaker-controld[8]: notice: Node n2 state is now lost | systole";
    assert_eq!(each(log, |it| it.program.to_owned()), ["systole"; 5]);
}

#[test]
fn all_forms_of_one_line_give_the_same() {
    let stamps = "Mar  2 03:10:02;Mar 02 03:10:02.000123;Mär 02 03:10:02;mars 02 03:10:02;мар 02 03:10:02; 3月 02 03:10:02;\
        Mon Mar 2 03:10:02 2026;Mar 2 2026 03:10:02;2026-03-02 03:10:02,000;2026-03-02T04:10:02+0100;2026-03-01T21:40:02.0-05:30;\
        Mo 2026-03-02 04:10:02 CET;Mon 2026-03-02 06:10:02 +03;Mon 2026-03-02 03:10:02 CST;1772421002.000123;\
        >> Mar 2 03:10:02;messages-20260303:17:Mar 2 03:10:02;\u{feff}\x1b[1mMar\u{a0}2 03:10:02\x1b[0m;torn\0\0\0Mar 2 03:10:02";
    let fields = "_HOSTNAME=n1\nSYSLOG_IDENTIFIER=crmd\nPRIORITY=5\nMESSAGE=Up";
    let export = format!("__CURSOR=s\n__REALTIME_TIMESTAMP=1772421002000123\n{fields}");
    let json = serde_json::Value::from_iter(export.lines().filter_map(|it| it.split_once('=')));
    let verbose =
        format!("Mon 2026-03-02 11:10:02 CST [s=1;t={:x};x=1]\n{fields}", 1_772_421_002_000_123_u64);
    let journal = [
        format!("{json}"),
        format!("{json:#}"),
        format!("data: {json}\n"),
        format!("\x1e{json}"),
        export,
        verbose.replace('\n', "\n    "),
    ];
    let expected = vec![(seconds("2026-03-02 03:10:02") as u64 * 1000, "n1|crmd|Notice||Up".to_owned()); 2];
    let found = |bytes: &[u8]| each(bytes, |it| (it.stamp.approximate_ms(), parts(it)));
    for text in stamps.split(';').map(|it| format!("{it} n1 crmd[2]: notice: Up")).chain(journal) {
        let text = format!("{text}\n{text}");
        let wide = Vec::from_iter(
            format!("\u{feff}{text}").replace('\n', "\r\n").encode_utf16().flat_map(u16::to_le_bytes),
        );
        for bytes in [text.as_bytes(), text.replace('\n', "\r").as_bytes(), &wide] {
            assert_eq!(found(bytes), expected, "{text}");
        }
    }
    assert_eq!(found(&b"M\xe4r 02 03:10:02 n1 crmd[2]: notice: Up\n".repeat(2)), expected);
}

#[test]
fn lines_that_a_mail_has_wrapped_are_joined() {
    let mail = "Hello,
> Mar 02 03:10:02 n1 pacemaker-controld[2101]: notice: Node n2 state is
> now lost
> And after the reboot:
> -- Reboot --
> Mar 02 03:10:09 n1 pacemaker-controld[2101]: notice: Peer n2 was
> terminated";
    let found = each(mail, |it| format!("{} {} {}", it.number, it.follows_boot, it.message));
    assert_eq!(found, ["2 false Node n2 state is now lost", "6 true Peer n2 was terminated"]);
}

#[test]
fn a_merged_log_does_not_show_the_host_of_an_agent() {
    let log = ["n1", "", "n2", "", "n1", ""].map(|host| format!("Mar 02 03:10:02 {host} a[1]: b\n")).concat();
    assert_eq!(each(log, |it| it.host.to_owned()), ["n1", "n1", "n2", "n2", "n1", ""]);
}

/// Each log lists its stamps with their times in UTC, after `!` if that is an anchor, and after `=` if not.
#[track_caller]
fn check_times(logs: &[&str]) {
    let text = |log: &&str| log.replace('=', "n1 a: =").replace('!', "n1 a: !").replace("; ", "\n");
    let (texts, mut lines) = (Vec::from_iter(logs.iter().map(text)), Vec::new());
    let mut clocks = read(&report(&Vec::from_iter(texts.iter().map(String::as_bytes))).0, None, |it| {
        lines.push((it.stamp, seconds(&it.message[2..]), it.text.to_owned()));
        true
    });
    assert_eq!(lines.len(), logs.join(";").split(';').count());
    clocks.calibrate(lines.iter().filter(|it| it.2.contains('!')).map(|it| (it.0, it.1)));
    lines
        .iter()
        .for_each(|(stamp, time, text)| assert_eq!(clocks.time_ms(*stamp), *time as u64 * 1000, "{text}"));
    assert_eq!(clocks.unknown(), [""; 0]);
}

#[test]
fn copied_logs_get_their_years_and_zone_from_one_known_time() {
    check_times(&[
        "Feb 01 12:00:00 = 2019-02-01 06:30; Jul 01 12:00:00 = 2019-07-01 06:30; \
         Dec 31 12:00:00 = 2019-12-31 06:30; Feb 29 12:00:00 ! 2020-02-29 06:30",
        "Dec 30 12:00:00 = 2019-12-30 06:30",
    ]);
    check_times(&["Mar 02 12:00:00 = 2022-03-02 03:00", "1646190000.0 = 2022-03-02 03:00"]);
    check_times(&["Mar 02 12:00:00 = 2022-03-02 03:00", "2022-03-02T13:00:00+09:00 = 2022-03-02 04:00"]);
}

#[test]
fn summer_time_begins_and_ends_within_a_log() {
    check_times(&[
        "Mar 01 12:00:00 ! 2022-03-01 11:00; Jul 01 12:00:00 ! 2022-07-01 10:00",
        "Mar 28 12:00:00 = 2022-03-28 10:00; Oct 30 02:40:00 = 2022-10-30 00:40; Oct 30 02:20:00 = 2022-10-30 01:20",
    ]);
    // at moments that no zone has
    check_times(&["May 01 13:00:00 ! 2022-05-01 13:00; May 01 13:17:00 = 2022-05-01 13:17; \
        May 01 14:18:00 = 2022-05-01 13:18; May 01 14:20:00 ! 2022-05-01 13:20"]);
    check_times(&["May 01 13:00:00 ! 2022-05-01 13:00; May 01 13:17:00 = 2022-05-01 13:17; \
        May 01 12:18:00 = 2022-05-01 13:18; May 01 12:20:00 ! 2022-05-01 13:20; May 01 13:10:00 = 2022-05-01 14:10"]);
}

#[test]
fn an_assumed_year_is_named_and_not_in_the_future() {
    let unknown = |text: &str| read(&report(&[text.as_bytes()]).0, None, |_| true).unknown().join("\n");
    assert!(unknown("Mar 02 03:10:02 n1 a: b").ends_with("taken to be 2026"));
    assert!(unknown("Dec 28 03:10:02 n1 a: b").ends_with("taken to be 2025"));
    assert!(!unknown("Dec 20 03:10:02 n1 a: b").contains("year"));
    let heading = "-- Logs begin at Fri 2019-03-01 14:02:46 CST, end at Thu 2019-03-21 16:01:01 CST. --";
    assert!(unknown(&format!("{heading}\nMar 02 03:10:02 n1 a: b")).ends_with("taken to be 2019"));
}

const PIECES: &str = "\n~\nFeb 31 23:59:60~\n1970-01-01T00:00:00~\n2199-12-31 23:59:59~\n4294967295.9~+14~.5~ n1 ~ a[1]: ~ü~月~ ~:~[~]~(~)~\
    notice: ~corosync~[TOTEM ]~\n{~\"MESSAGE\":[300]~\n__CURSOR=~\n__REALTIME_TIMESTAMP=-1~\n-- ~, end~\x1b[~\0~>1 ~\n#==[ a ]=#\n";

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn any_text_is_counted_without_a_panic(
        pieces in proptest::collection::vec(proptest::sample::select(Vec::from_iter(PIECES.split('~'))), 0..200),
        anchor in any::<u32>(),
    ) {
        let (report, _folder) = report(&[format!("Jan 1 00:00:00 n1 a: b\n{}", pieces.concat()).as_bytes()]);
        let mut stamps = Vec::new();
        let mut clocks = read(&report, Some(anchor.into()), |it| { stamps.push(it.stamp); true });
        clocks.calibrate(stamps.iter().map(|it| (*it, anchor.into())));
        prop_assert_eq!(clocks.end_ms().is_some(), !stamps.is_empty());
        prop_assert!(report.summaries()[0].logs.iter().all(|it| it.tally.used <= it.tally.understood && it.tally.understood <= it.tally.lines));
    }
}
