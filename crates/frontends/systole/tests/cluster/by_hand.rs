//! What an agent gets from `crm_resource --force-*` and `pcs resource debug-*`. The expected values are Pacemaker 2.1.5's.

use crate::changes::says;
use crate::host::Tools;

const CIB: &str = r#"<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration>
  <crm_config/><nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
  <resources>
    <template id="t" class="ocf" provider="x" type="E">
      <operations><op id="ts" name="start" interval="0" timeout="300s"/></operations>
    </template>
    <primitive id="p" template="t">
      <operations>
        <op id="pm" name="monitor" interval="10s" timeout="44s"/><op id="ps" name="stop" interval="0" timeout="200ms"/>
      </operations>
    </primitive>
    <clone id="c">
      <meta_attributes id="cm"><nvpair id="cp" name="promotable" value="true"/></meta_attributes>
      <instance_attributes id="ci"><nvpair id="ca" name="a" value="1"/></instance_attributes>
      <primitive id="d" class="ocf" provider="x" type="E"/>
    </clone>
    <clone id="uc">
      <meta_attributes id="um"><nvpair id="uu" name="globally-unique" value="true"/></meta_attributes>
      <primitive id="u" class="ocf" provider="x" type="E"/>
    </clone>
  </resources>
  <constraints/>
  <op_defaults><meta_attributes id="o"><nvpair id="ot" name="timeout" value="33s"/></meta_attributes></op_defaults>
</configuration><status/></cib>"#;

const AGENT: &str = r#"#!/bin/sh
[ "$1" != stop ] || sleep 10
[ "$1" != demote ] || exec echo "$LC_ALL $(ls /proc/$$/fd/7 2>/dev/null || echo closed)"
[ "$OCF_OUTPUT_FORMAT" != xml ] || exec echo '<report/>'
env | grep -E '^(OCF|HA|PCMK)_' | sed 's/^OCF_RESKEY_//' | sort
"#;

fn runner() -> impl Fn(&str) -> crate::host::Answer {
    let tools = Tools::new();
    tools.write("cib.xml", CIB);
    tools.write("E", AGENT);
    let run = move |line: &str| {
        crate::host::answer(tools.command(&format!("CIB_file=cib.xml SYSTOLE_AGENTS=$PWD/agents {line}")))
    };
    says(&run("install -D E agents/ocf/resource.d/x/E"), 0, "");
    run
}

#[test]
fn rule_4_2_1_the_agent_gets_the_callers_locale_but_not_its_open_files() {
    says(&runner()("LC_ALL=C.UTF-8 crm_resource -r d --force-demote 7</dev/null"), 0, "C.UTF-8 closed");
}

#[test]
fn rule_5a_5_11_the_agent_gets_pacemakers_variables() {
    let run = runner();
    let expected = format!(
        "CRM_meta_class=ocf CRM_meta_clone=0 CRM_meta_globally_unique=false CRM_meta_id=d CRM_meta_promotable=true \
         CRM_meta_provider=x CRM_meta_resource_stickiness=1 CRM_meta_timeout=33000 CRM_meta_type=E \
         HA_debug=0 HA_logfacility=none \
         OCF_EXIT_REASON_PREFIX=ocf-exit-reason: OCF_OUTPUT_FORMAT=text OCF_RA_VERSION_MAJOR=1 OCF_RA_VERSION_MINOR=1 \
         OCF_RESOURCE_INSTANCE=d OCF_RESOURCE_PROVIDER=x OCF_RESOURCE_TYPE=E OCF_ROOT=/usr/lib/ocf OCF_TRACE_FILE=/dev/stderr \
         PCMK_logfacility=none PCMK_service=crm_resource a=1 crm_feature_set={}",
        cib::version::FEATURE_SET
    );
    for line in ["crm_resource -r d --force-promote", "pcs resource debug-monitor d"] {
        let found = run(line).out;
        assert_eq!(found.lines().filter(|it| it.contains('=')).collect::<Vec<_>>().join(" "), expected);
    }
    says(&run("crm_resource -r u:1 --force-start"), 0, "OCF_RESOURCE_INSTANCE=u:1\n");
    says(&run("crm_resource -r p --force-start -V"), 0, "HA_debug=1\n");
    says(&run("pcs resource debug-start p --full"), 0, "OCF_TRACE_RA=1\n");
    says(&run("crm_resource --validate -V --class ocf --provider x --agent E"), 0, "\ncrm_feature_set=");
    says(&run("crm_resource -r p --validate --output-as=xml"), 0, "<command><![CDATA[<report/>");
    says(&run("crm_resource --validate -VV --class ocf --provider systole --agent web"), 0, "+ ");
}

#[test]
fn rule_5a_5_11_the_agent_has_the_operations_timeout() {
    let run = runner();
    for (options, milliseconds) in [
        ("--force-start", 300_000),
        ("--force-start -T 0", 300_000),
        ("--force-start -T 50s", 50_000),
        ("--force-check", 44_000),
        ("--validate -V", 33_000),
    ] {
        says(&run(&format!("crm_resource -r p {options}")), 0, &format!("CRM_meta_timeout={milliseconds}\n"));
    }
    says(&run("pcs resource debug-stop p"), 1, "did not complete within 200ms");
}
