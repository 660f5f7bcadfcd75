<cib crm_feature_set="3.20.5" validate-with="pacemaker-4.0" admin_epoch="0" epoch="8" num_updates="46" have-quorum="1" dc-uuid="1" cib-last-written="Sun Dec 27 21:54:34 2026" update-origin="node1" update-client="systole">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-dc-version" name="dc-version" value="0.3.0-systole"/>
        <nvpair id="cib-bootstrap-options-cluster-infrastructure" name="cluster-infrastructure" value="corosync"/>
        <nvpair id="cib-bootstrap-options-have-watchdog" name="have-watchdog" value="false"/>
        <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="database"/>
        <nvpair id="cib-bootstrap-options-interlock" name="interlock" value="enforce"/>
        <nvpair id="cib-bootstrap-options-last-lrm-refresh" name="last-lrm-refresh" value="1798408474"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1"/>
      <node id="2" uname="node2"/>
      <node id="3" uname="node3"/>
    </nodes>
    <resources>
      <primitive id="pdu" class="stonith" type="fence_apc_snmp">
        <instance_attributes id="pdu-instance_attributes">
          <nvpair id="pdu-instance_attributes-ip" name="ip" value="192.168.0.9"/>
          <nvpair id="pdu-instance_attributes-pcmk_host_map" name="pcmk_host_map" value="node1:1;node2:2;node3:3"/>
        </instance_attributes>
        <operations>
          <op name="monitor" interval="60s" id="pdu-monitor-interval-60s"/>
        </operations>
      </primitive>
      <clone id="db-clone">
        <meta_attributes id="db-clone-meta_attributes">
          <nvpair name="promotable" value="true" id="db-clone-meta_attributes-promotable"/>
          <nvpair name="notify" value="true" id="db-clone-meta_attributes-notify"/>
          <nvpair name="promoted-max" value="3" id="db-clone-meta_attributes-promoted-max"/>
        </meta_attributes>
        <primitive id="db" class="ocf" provider="heartbeat" type="galera">
          <instance_attributes id="db-instance_attributes">
            <nvpair name="wsrep_cluster_address" value="gcomm://node1,node2,node3" id="db-instance_attributes-wsrep_cluster_address"/>
          </instance_attributes>
          <operations>
            <op name="start" timeout="300s" interval="0" id="db-start-0"/>
            <op name="stop" timeout="300s" interval="0" id="db-stop-0"/>
            <op name="promote" timeout="300s" interval="0" id="db-promote-0"/>
            <op name="demote" timeout="300s" interval="0" id="db-demote-0"/>
            <op name="monitor" interval="10s" timeout="30s" role="Promoted" id="db-monitor-10s"/>
            <op name="monitor" interval="30s" timeout="30s" role="Unpromoted" id="db-monitor-30s"/>
          </operations>
        </primitive>
      </clone>
      <primitive id="db-address" class="ocf" type="IPaddr2" provider="heartbeat">
        <instance_attributes id="db-address-instance_attributes">
          <nvpair id="db-address-instance_attributes-cidr_netmask" name="cidr_netmask" value="24"/>
          <nvpair id="db-address-instance_attributes-ip" name="ip" value="192.168.0.120"/>
        </instance_attributes>
        <meta_attributes id="db-address-meta_attributes">
          <nvpair id="db-address-meta_attributes-resource-stickiness" name="resource-stickiness" value="100"/>
        </meta_attributes>
        <operations>
          <op name="monitor" interval="10s" id="db-address-monitor-interval-10s"/>
          <op name="start" interval="0s" timeout="20s" id="db-address-start-interval-0s"/>
          <op name="stop" interval="0s" timeout="20s" id="db-address-stop-interval-0s"/>
        </operations>
      </primitive>
    </resources>
    <constraints>
      <rsc_colocation rsc="db-address" with-rsc="db-clone" score="INFINITY" id="colocation-db-address-db-clone-INFINITY" rsc-role="Started" with-rsc-role="Promoted"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="join" member_since="1798408089">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="pdu" class="stonith" type="fence_apc_snmp">
            <lrm_rsc_op id="pdu_last_0" operation_key="pdu_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="4:2:0:9a4de643-b92d-4a3d-83d0-72fb8c6757ed" transition-magic="0:0;4:2:0:9a4de643-b92d-4a3d-83d0-72fb8c6757ed" exit-reason="" on_node="node1" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1798408097" exec-time="28" queue-time="20" op-digest="b54ecfd890695b1d31ba4a35d60d54ef"/>
            <lrm_rsc_op id="pdu_monitor_60000" operation_key="pdu_monitor_60000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="5:2:0:9a4de643-b92d-4a3d-83d0-72fb8c6757ed" transition-magic="0:0;5:2:0:9a4de643-b92d-4a3d-83d0-72fb8c6757ed" exit-reason="" on_node="node1" call-id="3" rc-code="0" op-status="0" interval="60000" last-rc-change="1798408097" exec-time="41" queue-time="20" op-digest="091c3f18b66e577e72d7e347bbce6615"/>
          </lrm_resource>
          <lrm_resource id="db-address" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="db-address_last_0" operation_key="db-address_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="3:8:7:9a4de643-b92d-4a3d-83d0-72fb8c6757ed" transition-magic="0:7;3:8:7:9a4de643-b92d-4a3d-83d0-72fb8c6757ed" exit-reason="" on_node="node1" call-id="5" rc-code="7" op-status="0" interval="0" last-rc-change="1798408272" exec-time="2031" queue-time="19" op-digest="78ecb381c536b4a46c51543515a46d1e"/>
          </lrm_resource>
          <lrm_resource id="db" class="ocf" provider="heartbeat" type="galera">
            <lrm_rsc_op id="db_last_0" operation_key="db_promote_0" operation="promote" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="7:22:0:9a4de643-b92d-4a3d-83d0-72fb8c6757ed" transition-magic="0:0;7:22:0:9a4de643-b92d-4a3d-83d0-72fb8c6757ed" exit-reason="" on_node="node1" call-id="15" rc-code="0" op-status="0" interval="0" last-rc-change="1798408519" exec-time="22358" queue-time="0" op-digest="65db34609c58c0d1ebbc8db54e561793" op-secure-params=" user " op-secure-digest="65db34609c58c0d1ebbc8db54e561793"/>
            <lrm_rsc_op id="db_monitor_10000" operation_key="db_monitor_10000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="8:22:8:9a4de643-b92d-4a3d-83d0-72fb8c6757ed" transition-magic="0:8;8:22:8:9a4de643-b92d-4a3d-83d0-72fb8c6757ed" exit-reason="" on_node="node1" call-id="17" rc-code="8" op-status="0" interval="10000" last-rc-change="1798408549" exec-time="863" queue-time="0" op-digest="bae9ae1aa0a7009c193be274b1c98429" op-secure-params=" user " op-secure-digest="bae9ae1aa0a7009c193be274b1c98429"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-.feature-set" name="#feature-set" value="3.20.5"/>
          <nvpair id="status-1-master-db" name="master-db" value="100"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
    <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="join" member_since="1798408095">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="pdu" class="stonith" type="fence_apc_snmp">
            <lrm_rsc_op id="pdu_last_0" operation_key="pdu_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="2:2:7:9a4de643-b92d-4a3d-83d0-72fb8c6757ed" transition-magic="0:7;2:2:7:9a4de643-b92d-4a3d-83d0-72fb8c6757ed" exit-reason="" on_node="node2" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798408096" exec-time="0" queue-time="0" op-digest="b54ecfd890695b1d31ba4a35d60d54ef"/>
          </lrm_resource>
          <lrm_resource id="db-address" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="db-address_last_0" operation_key="db-address_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="4:8:7:9a4de643-b92d-4a3d-83d0-72fb8c6757ed" transition-magic="0:7;4:8:7:9a4de643-b92d-4a3d-83d0-72fb8c6757ed" exit-reason="" on_node="node2" call-id="4" rc-code="7" op-status="0" interval="0" last-rc-change="1798408269" exec-time="1235" queue-time="14" op-digest="78ecb381c536b4a46c51543515a46d1e"/>
          </lrm_resource>
          <lrm_resource id="db" class="ocf" provider="heartbeat" type="galera">
            <lrm_rsc_op id="db_last_0" operation_key="db_promote_0" operation="promote" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="11:22:0:9a4de643-b92d-4a3d-83d0-72fb8c6757ed" transition-magic="0:0;11:22:0:9a4de643-b92d-4a3d-83d0-72fb8c6757ed" exit-reason="" on_node="node2" call-id="15" rc-code="0" op-status="0" interval="0" last-rc-change="1798408524" exec-time="22951" queue-time="0" op-digest="65db34609c58c0d1ebbc8db54e561793" op-secure-params=" user " op-secure-digest="65db34609c58c0d1ebbc8db54e561793"/>
            <lrm_rsc_op id="db_monitor_10000" operation_key="db_monitor_10000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="12:22:8:9a4de643-b92d-4a3d-83d0-72fb8c6757ed" transition-magic="0:8;12:22:8:9a4de643-b92d-4a3d-83d0-72fb8c6757ed" exit-reason="" on_node="node2" call-id="17" rc-code="8" op-status="0" interval="10000" last-rc-change="1798408549" exec-time="569" queue-time="0" op-digest="bae9ae1aa0a7009c193be274b1c98429" op-secure-params=" user " op-secure-digest="bae9ae1aa0a7009c193be274b1c98429"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-.feature-set" name="#feature-set" value="3.20.5"/>
          <nvpair id="status-2-master-db" name="master-db" value="100"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
    <node_state id="3" uname="node3" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="join" member_since="1798408095">
      <lrm id="3">
        <lrm_resources>
          <lrm_resource id="pdu" class="stonith" type="fence_apc_snmp">
            <lrm_rsc_op id="pdu_last_0" operation_key="pdu_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="3:2:7:9a4de643-b92d-4a3d-83d0-72fb8c6757ed" transition-magic="0:7;3:2:7:9a4de643-b92d-4a3d-83d0-72fb8c6757ed" exit-reason="" on_node="node3" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798408096" exec-time="0" queue-time="0" op-digest="b54ecfd890695b1d31ba4a35d60d54ef"/>
          </lrm_resource>
          <lrm_resource id="db-address" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="db-address_last_0" operation_key="db-address_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="38:16:0:9a4de643-b92d-4a3d-83d0-72fb8c6757ed" transition-magic="0:0;38:16:0:9a4de643-b92d-4a3d-83d0-72fb8c6757ed" exit-reason="" on_node="node3" call-id="11" rc-code="0" op-status="0" interval="0" last-rc-change="1798408498" exec-time="731" queue-time="0" op-digest="78ecb381c536b4a46c51543515a46d1e"/>
            <lrm_rsc_op id="db-address_monitor_10000" operation_key="db-address_monitor_10000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="39:16:0:9a4de643-b92d-4a3d-83d0-72fb8c6757ed" transition-magic="0:0;39:16:0:9a4de643-b92d-4a3d-83d0-72fb8c6757ed" exit-reason="" on_node="node3" call-id="13" rc-code="0" op-status="0" interval="10000" last-rc-change="1798408506" exec-time="346" queue-time="0" op-digest="280d76ab33102b8de8cadaadeeb112df"/>
          </lrm_resource>
          <lrm_resource id="db" class="ocf" provider="heartbeat" type="galera">
            <lrm_rsc_op id="db_last_0" operation_key="db_promote_0" operation="promote" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="12:16:0:9a4de643-b92d-4a3d-83d0-72fb8c6757ed" transition-magic="0:0;12:16:0:9a4de643-b92d-4a3d-83d0-72fb8c6757ed" exit-reason="" on_node="node3" call-id="14" rc-code="0" op-status="0" interval="0" last-rc-change="1798408501" exec-time="12938" queue-time="5" op-digest="65db34609c58c0d1ebbc8db54e561793" op-secure-params=" user " op-secure-digest="65db34609c58c0d1ebbc8db54e561793"/>
            <lrm_rsc_op id="db_monitor_10000" operation_key="db_monitor_10000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="17:22:8:9a4de643-b92d-4a3d-83d0-72fb8c6757ed" transition-magic="0:8;17:22:8:9a4de643-b92d-4a3d-83d0-72fb8c6757ed" exit-reason="" on_node="node3" call-id="18" rc-code="8" op-status="0" interval="10000" last-rc-change="1798408550" exec-time="660" queue-time="4" op-digest="bae9ae1aa0a7009c193be274b1c98429" op-secure-params=" user " op-secure-digest="bae9ae1aa0a7009c193be274b1c98429"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="3">
        <instance_attributes id="status-3">
          <nvpair id="status-3-.feature-set" name="#feature-set" value="3.20.5"/>
          <nvpair id="status-3-master-db" name="master-db" value="100"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
  </status>
</cib>
