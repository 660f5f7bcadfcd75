//! A mask in any input keeps the stored value or is refused (rule 5c.9.4), and an empty file removes nothing.

use crate::changes::{CONFIGURATION, run, says};
use crate::host::{Host, read};

const PASSWORDS: &str = r#"
node node1 attributes password=pw-node
primitive db ocf:pacemaker:Dummy params passwd="pw-<&'\"db" fake=1
primitive two ocf:pacemaker:Dummy params rule #uname eq node1 passwd=pw-here params passwd=pw-elsewhere
alert mail /bin/true attributes password=pw-alert to { a attributes password=pw-a } to { b attributes password=pw-b }
rsc_defaults password=pw-default
"#;

fn host() -> Host {
    let host = Host::start(CONFIGURATION);
    host.tools.write("passwords", PASSWORDS);
    let setup = "systole apply --force passwords && pcs resource create made ocf:pacemaker:Dummy passwd=pw-pcs --force \
                 && attrd_updater -n password -U pw-transient && systole crm configure show >f.crm \
                 && systole crm configure show xml >f.xml && ! grep pw- f.crm f.xml";
    says(&run(&host, setup), 0, "");
    host
}

fn passwords(cib: &str) -> Vec<&str> {
    cib.split('"').filter(|value| value.starts_with("pw-") || value.contains("***")).collect()
}

/// Commands that set `passwd` of the resource `$R` to the mask.
const SETTERS: [&str; 10] = [
    "pcs resource update $R 'passwd=******' --force",
    "crm_resource -r $R -p passwd -v '******'",
    "systole crm resource param $R set passwd '******'",
    "echo primitive $R ocf:pacemaker:Dummy params 'passwd=******' | systole crm -F configure load update -",
    "echo primitive $R ocf:pacemaker:Dummy params 'passwd=******' fake=2 | systole apply -",
    r#"echo "primitive: {$R: {agent: 'ocf:pacemaker:Dummy', params: {passwd: '******'}}}" | systole apply -"#,
    r#"sed "s/RSC/$R/g" primitive.xml | cibadmin -R -p"#,
    r#"sed "s/RSC/$R/g" primitive.xml | cibadmin -M -p"#,
    r#"sed "s/RSC/$R/g; s/[*]/\&#42;/" primitive.xml | cibadmin -R -p"#,
    r#"sed "s/RSC/$R/g" primitive.xml | cibadmin -R -p --xpath "//primitive[@id='$R']""#,
];

#[test]
fn a_mask_keeps_the_stored_value_or_is_refused() {
    let host = host();
    host.tools.write(
        "primitive.xml",
        "<primitive id='RSC' class='ocf' provider='pacemaker' type='Dummy'><instance_attributes id='RSC-set'>\
         <nvpair id='RSC-pair' name='passwd' value='******'/></instance_attributes></primitive>",
    );
    let before = host.cib();
    host.tools.write("cib.xml", &before);
    for setter in SETTERS {
        for line in [setter.to_owned(), format!("export CIB_file=cib.xml; {setter}")] {
            says(&run(&host, &format!("R=db; {line}")), 0, "");
            refused(&host, &format!("R=A; {line}"));
            for after in [host.cib(), read(&host.tools.path("cib.xml"))] {
                assert_eq!(passwords(&after), passwords(&before), "{line}");
            }
        }
    }
    for line in [
        "pcs resource create new ocf:pacemaker:Dummy 'passwd=******' --force",
        "pcs resource update db 'fake=******'",
        "pcs resource update db 'fake=******' --dry-run",
        "pcs alert recipient add mail value=c options 'password=******'",
        "systole crm -F configure primitive new ocf:pacemaker:Dummy params 'passwd=******'",
        "crm_attribute -N node1 -n other -v '******'",
        "crm_attribute -l reboot -n other -v '******'",
        "attrd_updater -n other -U '******'",
        "attrd_updater -n other -U '******' --dry-run",
        "stonith_admin -R new -a fence_none -o 'password=******'",
        "cibsecret set A passwd '******'",
        "cibadmin -M -X '<nvpair id=\"db-pair\" name=\"fake\" value=\"******\"/>'",
    ] {
        refused(&host, line);
    }
    assert_eq!(passwords(&host.cib()), passwords(&before));
}

#[track_caller]
fn refused(host: &Host, line: &str) {
    let answer = run(host, &format!("unset SYSTOLE_HINTS; {line}"));
    assert!(answer.code != 0 && answer.err.contains("no stored value"), "{line}: {answer:#?}");
}

#[test]
fn an_export_is_taken_back_unchanged() {
    let host = host();
    let before = host.cib();
    for file in ["f.crm", "f.xml", "f.crm --prune", "f.xml --prune"] {
        says(&run(&host, &format!("systole apply {file} --exit-code")), 3, "Nothing to do");
    }
    for line in [
        "systole crm -F configure load update f.crm",
        "systole crm -F configure load push f.crm",
        "pcs cluster cib-push masked.xml",
        "pcs cluster cib-push masked.xml --config",
        "pcs cluster cib-push masked.xml diff-against=clear.xml",
        "cibadmin -R -x masked.xml",
        "cp masked.xml shadow.s && crm_shadow --commit s --force",
        "crm_attribute -N node1 -n password -v '******'",
        "crm_attribute -N node1 -l reboot -n password -v '******'",
        "pcs alert update mail options 'password=******'",
        "cibsecret set made passwd '******' && cibsecret set made passwd '******' && cibsecret unstash made passwd",
    ] {
        let export =
            r#"crm_resource --wait; cibadmin -Q | tee clear.xml | sed 's/"pw-[^"]*"/"******"/' >masked.xml"#;
        let answer = run(&host, &format!("{export}; {line}"));
        assert_eq!((answer.code, passwords(&host.cib())), (0, passwords(&before)), "{line}: {answer:#?}");
    }
    let register =
        "for it in pw-device '******'; do stonith_admin -R d -a fence_none -o \"password=$it\"; done";
    says(&run(&host, register), 0, "");
    let status = client::Client::connect(host.socket()).unwrap().status().unwrap();
    assert_eq!(status.registered[0].parameters["password"], "pw-device");
}

#[test]
fn a_masked_url_keeps_the_stored_one_or_is_refused() {
    let host = Host::start(CONFIGURATION);
    let setup = "pcs resource update A 'fake=ftp://joe:pw-&1@a http://joe:pw-2@b' && pcs alert create id=mail path=/bin/true \
                 && pcs alert recipient add mail value=ftp://joe:pw-3@c id=hook options password=pw-4 \
                 && attrd_updater -n url -U ftp://joe:pw-5@d && stonith_admin -R d -a fence_none -o url=ftp://joe:pw-6@e";
    says(&run(&host, setup), 0, "");
    let secrets = || {
        Vec::from_iter(
            host.cib().split('"').filter(|it| it.contains("pw-") || it.contains("***")).map(str::to_owned),
        )
    };
    let before = secrets();
    let export = "crm_resource --wait; cibadmin -Q | tee clear.xml | sed 's/pw-[^@\"]*/******/g' >masked.xml";
    for line in [
        "cibadmin -R -x masked.xml",
        "pcs cluster cib-push masked.xml diff-against=clear.xml",
        "CIB_file=masked.xml systole crm configure save f && systole apply f",
        "pcs resource update A 'fake=ftp://joe:******@a http://joe:******@b'",
        "crm_resource -r A -p fake -v 'ftp://joe:******@a http://joe:******@b'",
        "cibadmin -M -X '<recipient id=\"hook\" value=\"ftp://joe:******@c\"/>'",
        "attrd_updater -n url -U 'ftp://joe:******@d'",
        "stonith_admin -R d -a fence_none -o 'url=ftp://joe:******@e'",
    ] {
        let answer = run(&host, &format!("{export}; {line}"));
        assert_eq!((answer.code, &secrets()), (0, &before), "{line}: {answer:#?}");
    }
    for line in [
        "pcs resource update A 'fake=ftp://joe:******@elsewhere http://joe:******@b'",
        "crm_resource -r A -p state -v 'ftp://joe:******@a'",
        "CIB_file=clear.xml crm_resource -r A -p fake -v 'ftp://joe:******@a'",
        "pcs alert recipient add mail 'value=ftp://joe:******@new'",
        "attrd_updater -n url -U 'ftp://joe:******@elsewhere'",
        "attrd_updater -n url -U 'ftp://joe:******@elsewhere' --dry-run",
        "stonith_admin -R d -a fence_none -o 'url=ftp://joe:******@elsewhere'",
        "cibsecret set A passwd 'ftp://joe:******@a'",
    ] {
        refused(&host, line);
    }
    assert_eq!(secrets(), before);
    let status = client::Client::connect(host.socket()).unwrap().status().unwrap();
    assert_eq!(status.registered[0].parameters["url"], "ftp://joe:pw-6@e");
}

#[test]
fn a_mask_follows_its_set_when_generated_ids_shift() {
    let host = host();
    let text = "primitive two ocf:pacemaker:Dummy params passwd=******\nalert mail /bin/true to { b attributes password=****** }";
    host.tools.write("less", text);
    says(&run(&host, "systole apply less"), 0, "");
    let cib = host.cib();
    let has = |password| passwords(&cib).contains(&password);
    assert!(has("pw-elsewhere") && has("pw-b") && !has("pw-here") && !has("pw-a"), "{cib}");
}

#[test]
fn a_configuration_that_stores_masks_can_be_changed() {
    let host = host();
    let changes = "export CIB_file=f.xml; pcs resource group add g db two && cibadmin -Q | cibadmin -R -p \
                   && pcs resource update db passwd=new --force && crm_resource -r db -g passwd";
    says(&run(&host, changes), 0, "new");
}

#[test]
fn a_file_without_statements_removes_nothing() {
    let host = Host::start(CONFIGURATION);
    let before = host.cib();
    let texts =
        ["", " \r\n", "# a\n", "\u{feff}", "# a\r# b\r", "node node1\n", "---\n", "{}", "primitive: {}"];
    let documents =
        ["<cib/>", "<configuration/>", "<configuration><resources><!-- a --></resources></configuration>"];
    for text in texts.into_iter().chain(documents) {
        host.tools.write("f", text);
        says(&run(&host, "systole apply --prune f"), 65, "nothing was changed");
        for method in ["replace", "push"] {
            says(&run(&host, &format!("systole crm -F configure load {method} f")), 1, "ERROR");
        }
        assert_eq!(host.cib(), before, "{text:?}");
    }
    // with CR as the line end, a first comment must not swallow the file
    let line =
        r"(echo '# saved'; systole crm configure show) | tr '\n' '\r' | systole apply --prune --exit-code -";
    says(&run(&host, line), 3, "Nothing to do");
}
