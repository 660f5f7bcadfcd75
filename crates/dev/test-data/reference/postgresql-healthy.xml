<cib crm_feature_set="3.20.5" validate-with="pacemaker-4.0" admin_epoch="0" epoch="8" num_updates="7" have-quorum="1" dc-uuid="1" cib-last-written="Sun Dec 27 21:34:29 2026" update-origin="node1" update-client="crm_attribute" update-user="root">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-dc-version" name="dc-version" value="0.3.0-systole"/>
        <nvpair id="cib-bootstrap-options-cluster-infrastructure" name="cluster-infrastructure" value="corosync"/>
        <nvpair id="cib-bootstrap-options-have-watchdog" name="have-watchdog" value="false"/>
        <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="database"/>
        <nvpair id="cib-bootstrap-options-interlock" name="interlock" value="enforce"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1">
        <instance_attributes id="nodes-1">
          <nvpair id="nodes-1-master-db" name="master-db" value="1001"/>
        </instance_attributes>
      </node>
      <node id="2" uname="node2">
        <instance_attributes id="nodes-2">
          <nvpair id="nodes-2-master-db" name="master-db" value="1000"/>
        </instance_attributes>
      </node>
      <node id="3" uname="node3">
        <instance_attributes id="nodes-3">
          <nvpair id="nodes-3-master-db" name="master-db" value="990"/>
        </instance_attributes>
      </node>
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
        <primitive id="db" class="ocf" type="pgsqlms" provider="heartbeat">
          <instance_attributes id="db-instance_attributes">
            <nvpair id="db-instance_attributes-bindir" name="bindir" value="/usr/lib/postgresql/15/bin"/>
            <nvpair id="db-instance_attributes-datadir" name="datadir" value="/var/lib/postgresql/15/main"/>
            <nvpair id="db-instance_attributes-pgdata" name="pgdata" value="/etc/postgresql/15/main"/>
            <nvpair id="db-instance_attributes-pghost" name="pghost" value="/var/run/postgresql"/>
          </instance_attributes>
          <operations>
            <op name="demote" interval="0s" timeout="120s" id="db-demote-interval-0s"/>
            <op name="methods" interval="0s" timeout="5" id="db-methods-interval-0s"/>
            <op name="monitor" interval="10s" role="Promoted" timeout="30s" id="db-monitor-interval-10s"/>
            <op name="monitor" interval="16s" role="Unpromoted" timeout="30s" id="db-monitor-interval-16s"/>
            <op name="notify" interval="0s" timeout="60s" id="db-notify-interval-0s"/>
            <op name="promote" interval="0s" timeout="120s" id="db-promote-interval-0s"/>
            <op name="reload" interval="0s" timeout="20" id="db-reload-interval-0s"/>
            <op name="start" interval="0s" timeout="120s" id="db-start-interval-0s"/>
            <op name="stop" interval="0s" timeout="120s" id="db-stop-interval-0s"/>
          </operations>
        </primitive>
        <meta_attributes id="db-clone-meta_attributes">
          <nvpair id="db-clone-meta_attributes-notify" name="notify" value="true"/>
          <nvpair id="db-clone-meta_attributes-promotable" name="promotable" value="true"/>
          <nvpair id="db-clone-meta_attributes-resource-stickiness" name="resource-stickiness" value="10"/>
        </meta_attributes>
      </clone>
      <primitive id="db-address" class="ocf" type="IPaddr2" provider="heartbeat">
        <instance_attributes id="db-address-instance_attributes">
          <nvpair id="db-address-instance_attributes-cidr_netmask" name="cidr_netmask" value="24"/>
          <nvpair id="db-address-instance_attributes-ip" name="ip" value="192.168.0.120"/>
        </instance_attributes>
        <operations>
          <op name="monitor" interval="10s" id="db-address-monitor-interval-10s"/>
          <op name="start" interval="0s" timeout="20s" id="db-address-start-interval-0s"/>
          <op name="stop" interval="0s" timeout="20s" id="db-address-stop-interval-0s"/>
        </operations>
      </primitive>
    </resources>
    <constraints>
      <rsc_colocation rsc="db-address" with-rsc="db-clone" score="INFINITY" id="colocation-db-address-db-clone-INFINITY" rsc-role="Started" with-rsc-role="Promoted"/>
      <rsc_order first="db-clone" then="db-address" first-action="promote" then-action="start" id="order-db-clone-db-address-Mandatory" kind="Mandatory" symmetrical="false"/>
      <rsc_order first="db-clone" then="db-address" first-action="demote" then-action="stop" id="order-db-clone-db-address-Mandatory-1" kind="Mandatory" symmetrical="false"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="join" member_since="1798407233">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="pdu" class="stonith" type="fence_apc_snmp">
            <lrm_rsc_op id="pdu_last_0" operation_key="pdu_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="4:2:0:9a08ea3c-b278-4d40-aaac-03ea1c9f499c" transition-magic="0:0;4:2:0:9a08ea3c-b278-4d40-aaac-03ea1c9f499c" exit-reason="" on_node="node1" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1798407238" exec-time="13" queue-time="2" op-digest="b54ecfd890695b1d31ba4a35d60d54ef"/>
            <lrm_rsc_op id="pdu_monitor_60000" operation_key="pdu_monitor_60000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="3:3:0:9a08ea3c-b278-4d40-aaac-03ea1c9f499c" transition-magic="0:0;3:3:0:9a08ea3c-b278-4d40-aaac-03ea1c9f499c" exit-reason="" on_node="node1" call-id="3" rc-code="0" op-status="0" interval="60000" last-rc-change="1798407238" exec-time="9" queue-time="1" op-digest="091c3f18b66e577e72d7e347bbce6615"/>
          </lrm_resource>
          <lrm_resource id="db" class="ocf" provider="heartbeat" type="pgsqlms">
            <lrm_rsc_op id="db_last_0" operation_key="db_promote_0" operation="promote" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="8:9:0:9a08ea3c-b278-4d40-aaac-03ea1c9f499c" transition-magic="0:0;8:9:0:9a08ea3c-b278-4d40-aaac-03ea1c9f499c" exit-reason="" on_node="node1" call-id="9" rc-code="0" op-status="0" interval="0" last-rc-change="1798407261" exec-time="1324" queue-time="0" op-digest="15e1b3ebe03f94c7be946797d43972f5" op-force-restart=" pgdata datadir recovery_template " op-restart-digest="00850a6c3ac54411ea10f2afc11d3eaa"/>
            <lrm_rsc_op id="db_monitor_10000" operation_key="db_monitor_10000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="9:9:8:9a08ea3c-b278-4d40-aaac-03ea1c9f499c" transition-magic="0:8;9:9:8:9a08ea3c-b278-4d40-aaac-03ea1c9f499c" exit-reason="" on_node="node1" call-id="12" rc-code="8" op-status="0" interval="10000" last-rc-change="1798407267" exec-time="2931" queue-time="16" op-digest="4851f71a4ac856711e9d6898711043a2"/>
          </lrm_resource>
          <lrm_resource id="db-address" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="db-address_last_0" operation_key="db-address_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="40:9:0:9a08ea3c-b278-4d40-aaac-03ea1c9f499c" transition-magic="0:0;40:9:0:9a08ea3c-b278-4d40-aaac-03ea1c9f499c" exit-reason="" on_node="node1" call-id="11" rc-code="0" op-status="0" interval="0" last-rc-change="1798407266" exec-time="450" queue-time="2" op-digest="78ecb381c536b4a46c51543515a46d1e"/>
            <lrm_rsc_op id="db-address_monitor_10000" operation_key="db-address_monitor_10000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="41:12:0:9a08ea3c-b278-4d40-aaac-03ea1c9f499c" transition-magic="0:0;41:12:0:9a08ea3c-b278-4d40-aaac-03ea1c9f499c" exit-reason="" on_node="node1" call-id="14" rc-code="0" op-status="0" interval="10000" last-rc-change="1798407272" exec-time="282" queue-time="5" op-digest="280d76ab33102b8de8cadaadeeb112df"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-.feature-set" name="#feature-set" value="3.20.5"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
    <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="join" member_since="1798407235">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="pdu" class="stonith" type="fence_apc_snmp">
            <lrm_rsc_op id="pdu_last_0" operation_key="pdu_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="2:2:7:9a08ea3c-b278-4d40-aaac-03ea1c9f499c" transition-magic="0:7;2:2:7:9a08ea3c-b278-4d40-aaac-03ea1c9f499c" exit-reason="" on_node="node2" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798407237" exec-time="0" queue-time="0" op-digest="b54ecfd890695b1d31ba4a35d60d54ef"/>
          </lrm_resource>
          <lrm_resource id="db" class="ocf" provider="heartbeat" type="pgsqlms">
            <lrm_rsc_op id="db_last_0" operation_key="db_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="10:4:0:9a08ea3c-b278-4d40-aaac-03ea1c9f499c" transition-magic="0:0;10:4:0:9a08ea3c-b278-4d40-aaac-03ea1c9f499c" exit-reason="" on_node="node2" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1798407246" exec-time="2022" queue-time="3" op-digest="15e1b3ebe03f94c7be946797d43972f5" op-force-restart=" pgdata datadir recovery_template " op-restart-digest="00850a6c3ac54411ea10f2afc11d3eaa"/>
            <lrm_rsc_op id="db_monitor_16000" operation_key="db_monitor_16000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="11:12:0:9a08ea3c-b278-4d40-aaac-03ea1c9f499c" transition-magic="0:0;11:12:0:9a08ea3c-b278-4d40-aaac-03ea1c9f499c" exit-reason="" on_node="node2" call-id="8" rc-code="0" op-status="0" interval="16000" last-rc-change="1798407270" exec-time="1113" queue-time="5" op-digest="4851f71a4ac856711e9d6898711043a2"/>
          </lrm_resource>
          <lrm_resource id="db-address" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="db-address_last_0" operation_key="db-address_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="3:9:7:9a08ea3c-b278-4d40-aaac-03ea1c9f499c" transition-magic="0:7;3:9:7:9a08ea3c-b278-4d40-aaac-03ea1c9f499c" exit-reason="" on_node="node2" call-id="5" rc-code="7" op-status="0" interval="0" last-rc-change="1798407255" exec-time="387" queue-time="7" op-digest="78ecb381c536b4a46c51543515a46d1e"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-.feature-set" name="#feature-set" value="3.20.5"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
    <node_state id="3" uname="node3" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="join" member_since="1798407237">
      <lrm id="3">
        <lrm_resources>
          <lrm_resource id="pdu" class="stonith" type="fence_apc_snmp">
            <lrm_rsc_op id="pdu_last_0" operation_key="pdu_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="3:2:7:9a08ea3c-b278-4d40-aaac-03ea1c9f499c" transition-magic="0:7;3:2:7:9a08ea3c-b278-4d40-aaac-03ea1c9f499c" exit-reason="" on_node="node3" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798407237" exec-time="0" queue-time="0" op-digest="b54ecfd890695b1d31ba4a35d60d54ef"/>
          </lrm_resource>
          <lrm_resource id="db" class="ocf" provider="heartbeat" type="pgsqlms">
            <lrm_rsc_op id="db_last_0" operation_key="db_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="12:4:0:9a08ea3c-b278-4d40-aaac-03ea1c9f499c" transition-magic="0:0;12:4:0:9a08ea3c-b278-4d40-aaac-03ea1c9f499c" exit-reason="" on_node="node3" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1798407248" exec-time="2392" queue-time="7" op-digest="15e1b3ebe03f94c7be946797d43972f5" op-force-restart=" pgdata datadir recovery_template " op-restart-digest="00850a6c3ac54411ea10f2afc11d3eaa"/>
            <lrm_rsc_op id="db_monitor_16000" operation_key="db_monitor_16000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="14:12:0:9a08ea3c-b278-4d40-aaac-03ea1c9f499c" transition-magic="0:0;14:12:0:9a08ea3c-b278-4d40-aaac-03ea1c9f499c" exit-reason="" on_node="node3" call-id="8" rc-code="0" op-status="0" interval="16000" last-rc-change="1798407271" exec-time="870" queue-time="0" op-digest="4851f71a4ac856711e9d6898711043a2"/>
          </lrm_resource>
          <lrm_resource id="db-address" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="db-address_last_0" operation_key="db-address_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="7:4:7:9a08ea3c-b278-4d40-aaac-03ea1c9f499c" transition-magic="0:7;7:4:7:9a08ea3c-b278-4d40-aaac-03ea1c9f499c" exit-reason="" on_node="node3" call-id="3" rc-code="7" op-status="0" interval="0" last-rc-change="1798407245" exec-time="250" queue-time="0" op-digest="78ecb381c536b4a46c51543515a46d1e"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="3">
        <instance_attributes id="status-3">
          <nvpair id="status-3-.feature-set" name="#feature-set" value="3.20.5"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
  </status>
</cib>
