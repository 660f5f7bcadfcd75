<cib admin_epoch="0" epoch="8" num_updates="0" validate-with="pacemaker-4.0" crm_feature_set="3.16.1" have-quorum="true">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="office"/>
        <nvpair id="cib-bootstrap-options-no-quorum-policy" name="no-quorum-policy" value="stop"/>
        <nvpair id="cib-bootstrap-options-batch-limit" name="batch-limit" value="20"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="ant">
        <utilization id="nodes-1-utilization">
          <nvpair id="nodes-1-utilization-cpu" name="cpu" value="8"/>
          <nvpair id="nodes-1-utilization-memory" name="memory" value="16000"/>
        </utilization>
        <instance_attributes id="nodes-1">
          <nvpair id="nodes-1-rack" name="rack" value="upper"/>
        </instance_attributes>
      </node>
      <node id="2" uname="bee">
        <instance_attributes id="nodes-2">
          <nvpair id="nodes-2-rack" name="rack" value="lower"/>
        </instance_attributes>
      </node>
      <node id="3" uname="cat"/>
    </nodes>
    <resources>
      <group id="web">
        <primitive id="addr" class="ocf" provider="sample" type="full">
          <instance_attributes id="addr-instance_attributes">
            <nvpair id="addr-instance_attributes-address" name="address" value="198.51.100.4"/>
            <nvpair id="addr-instance_attributes-port" name="port" value="8080"/>
          </instance_attributes>
          <operations>
            <op id="addr-monitor-interval-25s" name="monitor" interval="25s" timeout="20s"/>
          </operations>
        </primitive>
        <primitive id="site" class="ocf" provider="sample" type="plain">
          <operations>
            <op id="site-monitor-interval-15s" name="monitor" interval="15s"/>
          </operations>
        </primitive>
        <meta_attributes id="web-meta_attributes">
          <nvpair id="web-meta_attributes-priority" name="priority" value="2"/>
        </meta_attributes>
      </group>
      <primitive id="disk" class="ocf" provider="sample" type="plain" description="shared files">
        <instance_attributes id="disk-instance_attributes">
          <nvpair id="disk-instance_attributes-delay" name="delay" value="1"/>
          <nvpair id="disk-instance_attributes-state" name="state" value="/run/disk"/>
        </instance_attributes>
        <operations>
          <op id="disk-monitor-interval-12s" name="monitor" interval="12s"/>
          <op id="disk-start-interval-0s" name="start" interval="0s" timeout="2m"/>
        </operations>
        <meta_attributes id="disk-meta_attributes">
          <nvpair id="disk-meta_attributes-priority" name="priority" value="9"/>
          <nvpair id="disk-meta_attributes-migration-threshold" name="migration-threshold" value="4"/>
        </meta_attributes>
        <utilization id="disk-utilization">
          <nvpair id="disk-utilization-memory" name="memory" value="300"/>
        </utilization>
      </primitive>
      <primitive id="lone" class="ocf" provider="sample" type="plain">
        <operations>
          <op id="lone-monitor-interval-15s" name="monitor" interval="15s"/>
        </operations>
      </primitive>
      <clone id="agent-clone">
        <primitive id="agent" class="ocf" provider="sample" type="plain">
          <operations>
            <op id="agent-monitor-interval-15s" name="monitor" interval="15s"/>
          </operations>
        </primitive>
        <meta_attributes id="agent-clone-meta_attributes">
          <nvpair id="agent-clone-meta_attributes-clone-max" name="clone-max" value="2"/>
        </meta_attributes>
      </clone>
      <clone id="data-clone">
        <primitive id="data" class="ocf" provider="sample" type="promo">
          <operations>
            <op id="data-monitor-interval-15s" name="monitor" interval="15s" role="Promoted"/>
            <op id="data-monitor-interval-16s" name="monitor" interval="16s" role="Unpromoted"/>
          </operations>
        </primitive>
        <meta_attributes id="data-clone-meta_attributes">
          <nvpair id="data-clone-meta_attributes-promotable" name="promotable" value="true"/>
        </meta_attributes>
      </clone>
      <bundle id="box">
        <podman image="registry.example/box:4" replicas="3" network="host"/>
        <network control-port="3500">
          <port-mapping id="box-port-map-80" port="80" internal-port="8080"/>
        </network>
        <storage>
          <storage-mapping id="box-storage-map" source-dir="/srv/office" target-dir="/files"/>
        </storage>
        <meta_attributes id="box-meta_attributes">
          <nvpair id="box-meta_attributes-priority" name="priority" value="1"/>
        </meta_attributes>
      </bundle>
      <primitive id="power" class="stonith" type="fence_sample">
        <instance_attributes id="power-instance_attributes">
          <nvpair id="power-instance_attributes-ip" name="ip" value="198.51.100.200"/>
          <nvpair id="power-instance_attributes-pcmk_host_map" name="pcmk_host_map" value="ant:4;bee:5"/>
        </instance_attributes>
        <operations>
          <op id="power-monitor-interval-60s" name="monitor" interval="60s"/>
        </operations>
      </primitive>
      <primitive id="spare" class="stonith" type="fence_access">
        <instance_attributes id="spare-instance_attributes">
          <nvpair id="spare-instance_attributes-ip" name="ip" value="198.51.100.201"/>
        </instance_attributes>
        <meta_attributes id="spare-meta_attributes">
          <nvpair id="spare-meta_attributes-provides" name="provides" value="unfencing"/>
        </meta_attributes>
      </primitive>
    </resources>
    <constraints>
      <rsc_location id="location-disk-ant-100" rsc="disk" node="ant" score="100"/>
      <rsc_location id="location-disk-bee--50" rsc="disk" node="bee" score="-50"/>
      <rsc_location id="location-lone" rsc="lone">
        <rule id="location-lone-rule" boolean-op="or" score="30">
          <expression id="location-lone-rule-expr" attribute="rack" operation="eq" value="upper"/>
          <date_expression id="location-lone-rule-expr-1" operation="date_spec">
            <date_spec id="location-lone-rule-expr-1-datespec" years="2090"/>
          </date_expression>
        </rule>
      </rsc_location>
      <rsc_colocation id="colocation-web-disk-200" rsc="web" with-rsc="disk" score="200"/>
      <rsc_colocation id="colocation-sets" score="10">
        <resource_set id="colocation-sets-set" sequential="false">
          <resource_ref id="lone"/>
          <resource_ref id="agent-clone"/>
        </resource_set>
      </rsc_colocation>
      <rsc_order id="order-disk-web-mandatory" first="disk" then="web" first-action="start" then-action="start"/>
      <rsc_ticket id="ticket-T1-lone" rsc="lone" ticket="T1" loss-policy="freeze"/>
    </constraints>
    <fencing-topology>
      <fencing-level id="fl-ant-1" target="ant" index="1" devices="power"/>
      <fencing-level id="fl-ant-2" target="ant" index="2" devices="spare"/>
    </fencing-topology>
    <tags>
      <tag id="night">
        <obj_ref id="web"/>
        <obj_ref id="disk"/>
      </tag>
    </tags>
    <acls>
      <acl_role id="reader" description="sees all">
        <acl_permission id="reader-read" kind="read" xpath="/cib"/>
        <acl_permission id="reader-deny" kind="deny" reference="power"/>
      </acl_role>
      <acl_target id="anna">
        <role id="reader"/>
      </acl_target>
      <acl_group id="staff">
        <role id="reader"/>
      </acl_group>
    </acls>
    <alerts>
      <alert id="mail" path="/opt/office/tell" description="to the people on duty">
        <meta_attributes id="mail-meta_attributes">
          <nvpair id="mail-meta_attributes-timeout" name="timeout" value="20s"/>
        </meta_attributes>
        <recipient id="mail-recipient" value="duty@example.net"/>
      </alert>
    </alerts>
    <rsc_defaults>
      <meta_attributes id="build-resource-defaults">
        <nvpair id="build-resource-defaults-resource-stickiness" name="resource-stickiness" value="10"/>
      </meta_attributes>
    </rsc_defaults>
    <op_defaults>
      <meta_attributes id="op_defaults-meta_attributes">
        <nvpair id="op_defaults-meta_attributes-timeout" name="timeout" value="50s"/>
      </meta_attributes>
    </op_defaults>
  </configuration>
  <status>
    <node_state id="1" uname="ant" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="crm_simulate">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="disk" class="ocf" provider="sample" type="plain">
            <lrm_rsc_op id="disk_last_0" operation_key="disk_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="6:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;6:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="ant" call-id="6" rc-code="0" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="0f301e67e32cb1305b44c593e93d4eeb"/>
            <lrm_rsc_op id="disk_monitor_12000" operation_key="disk_monitor_12000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="7:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;7:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="ant" call-id="7" rc-code="0" op-status="0" interval="12000" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="4a26a18f8f163d5f4a9ebcd820f7fd7c"/>
            <lrm_rsc_op id="disk_last_failure_0" operation_key="disk_monitor_12000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="4:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;4:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="Simulated action result" on_node="ant" call-id="4" rc-code="7" op-status="0" interval="12000" last-rc-change="1797618258" exec-time="0" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="addr" class="ocf" provider="sample" type="full">
            <lrm_rsc_op id="addr_last_0" operation_key="addr_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="5:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;5:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="ant" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="15ae2dc4e4802dff92ea26c416680f26"/>
            <lrm_rsc_op id="addr_monitor_25000" operation_key="addr_monitor_25000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="6:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;6:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="ant" call-id="6" rc-code="0" op-status="0" interval="25000" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="ac2b99b6160673099ad4fc0daeb462ec"/>
          </lrm_resource>
          <lrm_resource id="site" class="ocf" provider="sample" type="plain">
            <lrm_rsc_op id="site_last_0" operation_key="site_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="5:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:1;5:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="User-injected result" on_node="ant" call-id="5" rc-code="1" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="site_monitor_15000" operation_key="site_monitor_15000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="ant" call-id="3" rc-code="0" op-status="0" interval="15000" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="879462d988187e72aebc90ead0d4a5a1"/>
            <lrm_rsc_op id="site_last_failure_0" operation_key="site_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="5:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:1;5:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="User-injected result" on_node="ant" call-id="5" rc-code="1" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="box-podman-0" class="ocf" provider="heartbeat" type="podman">
            <lrm_rsc_op id="box-podman-0_last_0" operation_key="box-podman-0_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="ant" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="0c5ae56b264ec997e9d058e2f231aeda"/>
          </lrm_resource>
          <lrm_resource id="box-podman-1" class="ocf" provider="heartbeat" type="podman">
            <lrm_rsc_op id="box-podman-1_last_0" operation_key="box-podman-1_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="ant" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="0c5ae56b264ec997e9d058e2f231aeda"/>
          </lrm_resource>
          <lrm_resource id="box-podman-2" class="ocf" provider="heartbeat" type="podman">
            <lrm_rsc_op id="box-podman-2_last_0" operation_key="box-podman-2_stop_0" operation="stop" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="4:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;4:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="ant" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="0c5ae56b264ec997e9d058e2f231aeda"/>
            <lrm_rsc_op id="box-podman-2_monitor_60000" operation_key="box-podman-2_monitor_60000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="ant" call-id="3" rc-code="0" op-status="0" interval="60000" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="a3173a4ac89bf11787879f5425f35e07"/>
          </lrm_resource>
          <lrm_resource id="lone" class="ocf" provider="sample" type="plain">
            <lrm_rsc_op id="lone_last_0" operation_key="lone_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="ant" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="agent" class="ocf" provider="sample" type="plain">
            <lrm_rsc_op id="agent_last_0" operation_key="agent_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="ant" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="data" class="ocf" provider="sample" type="promo">
            <lrm_rsc_op id="data_last_0" operation_key="data_stop_0" operation="stop" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="4:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;4:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="ant" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="data_monitor_16000" operation_key="data_monitor_16000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="ant" call-id="3" rc-code="0" op-status="0" interval="16000" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="879462d988187e72aebc90ead0d4a5a1"/>
          </lrm_resource>
          <lrm_resource id="power" class="stonith" type="fence_sample">
            <lrm_rsc_op id="power_last_0" operation_key="power_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="ant" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="6af3d3af21e439e3c4470f49c6496a6a"/>
          </lrm_resource>
          <lrm_resource id="spare" class="stonith" type="fence_access">
            <lrm_rsc_op id="spare_last_0" operation_key="spare_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="ant" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="37e2050a3ca3bb407577b0837a07010e"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="1">
        <instance_attributes id="1">
          <nvpair id="1-fail-count-disk.monitor_12000" name="fail-count-disk#monitor_12000" value="1"/>
          <nvpair id="1-last-failure-disk.monitor_12000" name="last-failure-disk#monitor_12000" value="1797618258"/>
          <nvpair id="1-fail-count-site.start_0" name="fail-count-site#start_0" value="INFINITY"/>
          <nvpair id="1-last-failure-site.start_0" name="last-failure-site#start_0" value="1797618258"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
    <node_state id="2" uname="bee" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="crm_simulate">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="disk" class="ocf" provider="sample" type="plain">
            <lrm_rsc_op id="disk_last_0" operation_key="disk_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="bee" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="0f301e67e32cb1305b44c593e93d4eeb"/>
          </lrm_resource>
          <lrm_resource id="addr" class="ocf" provider="sample" type="full">
            <lrm_rsc_op id="addr_last_0" operation_key="addr_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="bee" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="15ae2dc4e4802dff92ea26c416680f26"/>
          </lrm_resource>
          <lrm_resource id="site" class="ocf" provider="sample" type="plain">
            <lrm_rsc_op id="site_last_0" operation_key="site_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="bee" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="box-podman-0" class="ocf" provider="heartbeat" type="podman">
            <lrm_rsc_op id="box-podman-0_last_0" operation_key="box-podman-0_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="5:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;5:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="bee" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="0c5ae56b264ec997e9d058e2f231aeda"/>
            <lrm_rsc_op id="box-podman-0_monitor_60000" operation_key="box-podman-0_monitor_60000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="6:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;6:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="bee" call-id="6" rc-code="0" op-status="0" interval="60000" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="a3173a4ac89bf11787879f5425f35e07"/>
          </lrm_resource>
          <lrm_resource id="box-podman-1" class="ocf" provider="heartbeat" type="podman">
            <lrm_rsc_op id="box-podman-1_last_0" operation_key="box-podman-1_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="bee" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="0c5ae56b264ec997e9d058e2f231aeda"/>
          </lrm_resource>
          <lrm_resource id="box-podman-2" class="ocf" provider="heartbeat" type="podman">
            <lrm_rsc_op id="box-podman-2_last_0" operation_key="box-podman-2_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="bee" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="0c5ae56b264ec997e9d058e2f231aeda"/>
          </lrm_resource>
          <lrm_resource id="lone" class="ocf" provider="sample" type="plain">
            <lrm_rsc_op id="lone_last_0" operation_key="lone_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="bee" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="agent" class="ocf" provider="sample" type="plain">
            <lrm_rsc_op id="agent_last_0" operation_key="agent_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="5:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;5:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="bee" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="agent_monitor_15000" operation_key="agent_monitor_15000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="6:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;6:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="bee" call-id="6" rc-code="0" op-status="0" interval="15000" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="879462d988187e72aebc90ead0d4a5a1"/>
          </lrm_resource>
          <lrm_resource id="data" class="ocf" provider="sample" type="promo">
            <lrm_rsc_op id="data_last_0" operation_key="data_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="5:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;5:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="bee" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="data_monitor_16000" operation_key="data_monitor_16000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="6:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;6:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="bee" call-id="6" rc-code="0" op-status="0" interval="16000" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="879462d988187e72aebc90ead0d4a5a1"/>
          </lrm_resource>
          <lrm_resource id="power" class="stonith" type="fence_sample">
            <lrm_rsc_op id="power_last_0" operation_key="power_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="5:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;5:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="bee" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="6af3d3af21e439e3c4470f49c6496a6a"/>
            <lrm_rsc_op id="power_monitor_60000" operation_key="power_monitor_60000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="6:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;6:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="bee" call-id="6" rc-code="0" op-status="0" interval="60000" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="0baf90d3d1f340f26ea5c1544e795a30"/>
          </lrm_resource>
          <lrm_resource id="spare" class="stonith" type="fence_access">
            <lrm_rsc_op id="spare_last_0" operation_key="spare_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="bee" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="37e2050a3ca3bb407577b0837a07010e"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="3" uname="cat" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="crm_simulate">
      <lrm id="3">
        <lrm_resources>
          <lrm_resource id="disk" class="ocf" provider="sample" type="plain">
            <lrm_rsc_op id="disk_last_0" operation_key="disk_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="cat" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="0f301e67e32cb1305b44c593e93d4eeb"/>
          </lrm_resource>
          <lrm_resource id="addr" class="ocf" provider="sample" type="full">
            <lrm_rsc_op id="addr_last_0" operation_key="addr_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="cat" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="15ae2dc4e4802dff92ea26c416680f26"/>
          </lrm_resource>
          <lrm_resource id="site" class="ocf" provider="sample" type="plain">
            <lrm_rsc_op id="site_last_0" operation_key="site_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="cat" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="box-podman-0" class="ocf" provider="heartbeat" type="podman">
            <lrm_rsc_op id="box-podman-0_last_0" operation_key="box-podman-0_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="cat" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="0c5ae56b264ec997e9d058e2f231aeda"/>
          </lrm_resource>
          <lrm_resource id="box-podman-1" class="ocf" provider="heartbeat" type="podman">
            <lrm_rsc_op id="box-podman-1_last_0" operation_key="box-podman-1_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="5:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;5:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="cat" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="0c5ae56b264ec997e9d058e2f231aeda"/>
            <lrm_rsc_op id="box-podman-1_monitor_60000" operation_key="box-podman-1_monitor_60000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="6:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;6:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="cat" call-id="6" rc-code="0" op-status="0" interval="60000" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="a3173a4ac89bf11787879f5425f35e07"/>
          </lrm_resource>
          <lrm_resource id="box-podman-2" class="ocf" provider="heartbeat" type="podman">
            <lrm_rsc_op id="box-podman-2_last_0" operation_key="box-podman-2_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="cat" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="0c5ae56b264ec997e9d058e2f231aeda"/>
          </lrm_resource>
          <lrm_resource id="lone" class="ocf" provider="sample" type="plain">
            <lrm_rsc_op id="lone_last_0" operation_key="lone_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="cat" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="agent" class="ocf" provider="sample" type="plain">
            <lrm_rsc_op id="agent_last_0" operation_key="agent_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="5:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;5:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="cat" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="agent_monitor_15000" operation_key="agent_monitor_15000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="6:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;6:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="cat" call-id="6" rc-code="0" op-status="0" interval="15000" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="879462d988187e72aebc90ead0d4a5a1"/>
          </lrm_resource>
          <lrm_resource id="data" class="ocf" provider="sample" type="promo">
            <lrm_rsc_op id="data_last_0" operation_key="data_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="5:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;5:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="cat" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="data_monitor_16000" operation_key="data_monitor_16000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="6:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;6:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="cat" call-id="6" rc-code="0" op-status="0" interval="16000" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="879462d988187e72aebc90ead0d4a5a1"/>
          </lrm_resource>
          <lrm_resource id="power" class="stonith" type="fence_sample">
            <lrm_rsc_op id="power_last_0" operation_key="power_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="cat" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="6af3d3af21e439e3c4470f49c6496a6a"/>
          </lrm_resource>
          <lrm_resource id="spare" class="stonith" type="fence_access">
            <lrm_rsc_op id="spare_last_0" operation_key="spare_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.20.5" transition-key="4:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;4:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="cat" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1797618258" exec-time="0" queue-time="0" op-digest="37e2050a3ca3bb407577b0837a07010e"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
