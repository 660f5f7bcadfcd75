<cib crm_feature_set="3.20.5" validate-with="pacemaker-4.0" admin_epoch="0" epoch="30" num_updates="3" have-quorum="1" dc-uuid="2" cib-last-written="Sun Dec 27 21:38:49 2026" update-origin="node2" update-client="crm_attribute" update-user="root">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-dc-version" name="dc-version" value="0.3.0-systole"/>
        <nvpair id="cib-bootstrap-options-cluster-infrastructure" name="cluster-infrastructure" value="corosync"/>
        <nvpair id="cib-bootstrap-options-have-watchdog" name="have-watchdog" value="false"/>
        <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="database"/>
        <nvpair id="cib-bootstrap-options-interlock" name="interlock" value="enforce"/>
        <nvpair id="cib-bootstrap-options-last-lrm-refresh" name="last-lrm-refresh" value="1798407443"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1">
        <instance_attributes id="nodes-1">
          <nvpair id="nodes-1-master-db" name="master-db" value="1001"/>
          <nvpair id="nodes-1-fence-proven" name="fence-proven" value="2026-12-27T21:34:53Z reboot by pdu on node2 digest=14e22c99c9e9880656fb68d190aa596e"/>
        </instance_attributes>
      </node>
      <node id="2" uname="node2">
        <instance_attributes id="nodes-2">
          <nvpair id="nodes-2-master-db" name="master-db" value="1001"/>
        </instance_attributes>
      </node>
      <node id="3" uname="node3">
        <instance_attributes id="nodes-3">
          <nvpair id="nodes-3-master-db" name="master-db" value="-1000"/>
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
    <node_state id="1" uname="node1" in_ccm="false" crmd="offline" join="down" expected="down" crm-debug-origin="join" member_since="0"/>
    <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="join" member_since="1798407235">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="pdu" class="stonith" type="fence_apc_snmp">
            <lrm_rsc_op id="pdu_last_0" operation_key="pdu_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="3:1:0:eb2d830f-8ff7-4d61-8c62-c037f1874fc2" transition-magic="0:0;3:1:0:eb2d830f-8ff7-4d61-8c62-c037f1874fc2" exit-reason="" on_node="node2" call-id="9" rc-code="0" op-status="0" interval="0" last-rc-change="1798407293" exec-time="11" queue-time="0" op-digest="b54ecfd890695b1d31ba4a35d60d54ef" op-secure-params=" password " op-secure-digest="b54ecfd890695b1d31ba4a35d60d54ef"/>
            <lrm_rsc_op id="pdu_monitor_60000" operation_key="pdu_monitor_60000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="5:2:0:eb2d830f-8ff7-4d61-8c62-c037f1874fc2" transition-magic="0:0;5:2:0:eb2d830f-8ff7-4d61-8c62-c037f1874fc2" exit-reason="" on_node="node2" call-id="13" rc-code="0" op-status="0" interval="60000" last-rc-change="1798407299" exec-time="6" queue-time="0" op-digest="091c3f18b66e577e72d7e347bbce6615" op-secure-params=" password " op-secure-digest="091c3f18b66e577e72d7e347bbce6615"/>
          </lrm_resource>
          <lrm_resource id="db" class="ocf" provider="heartbeat" type="pgsqlms">
            <lrm_rsc_op id="db_last_0" operation_key="db_promote_0" operation="promote" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="11:29:0:eb2d830f-8ff7-4d61-8c62-c037f1874fc2" transition-magic="0:0;11:29:0:eb2d830f-8ff7-4d61-8c62-c037f1874fc2" exit-reason="" on_node="node2" call-id="48" rc-code="0" op-status="0" interval="0" last-rc-change="1798407514" exec-time="4181" queue-time="0" op-digest="15e1b3ebe03f94c7be946797d43972f5" op-force-restart=" pgdata datadir recovery_template " op-restart-digest="00850a6c3ac54411ea10f2afc11d3eaa"/>
            <lrm_rsc_op id="db_monitor_10000" operation_key="db_monitor_10000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="12:29:8:eb2d830f-8ff7-4d61-8c62-c037f1874fc2" transition-magic="0:8;12:29:8:eb2d830f-8ff7-4d61-8c62-c037f1874fc2" exit-reason="" on_node="node2" call-id="51" rc-code="8" op-status="0" interval="10000" last-rc-change="1798407526" exec-time="4102" queue-time="0" op-digest="4851f71a4ac856711e9d6898711043a2"/>
          </lrm_resource>
          <lrm_resource id="db-address" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="db-address_last_0" operation_key="db-address_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="40:29:0:eb2d830f-8ff7-4d61-8c62-c037f1874fc2" transition-magic="0:0;40:29:0:eb2d830f-8ff7-4d61-8c62-c037f1874fc2" exit-reason="" on_node="node2" call-id="50" rc-code="0" op-status="0" interval="0" last-rc-change="1798407525" exec-time="669" queue-time="6" op-digest="78ecb381c536b4a46c51543515a46d1e"/>
            <lrm_rsc_op id="db-address_monitor_10000" operation_key="db-address_monitor_10000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="38:31:0:eb2d830f-8ff7-4d61-8c62-c037f1874fc2" transition-magic="0:0;38:31:0:eb2d830f-8ff7-4d61-8c62-c037f1874fc2" exit-reason="" on_node="node2" call-id="52" rc-code="0" op-status="0" interval="10000" last-rc-change="1798407530" exec-time="408" queue-time="25" op-digest="280d76ab33102b8de8cadaadeeb112df"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-.feature-set" name="#feature-set" value="3.20.5"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
    <node_state id="3" uname="node3" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="join" member_since="1798407471">
      <lrm id="3">
        <lrm_resources>
          <lrm_resource id="pdu" class="stonith" type="fence_apc_snmp">
            <lrm_rsc_op id="pdu_last_0" operation_key="pdu_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="5:26:7:eb2d830f-8ff7-4d61-8c62-c037f1874fc2" transition-magic="0:7;5:26:7:eb2d830f-8ff7-4d61-8c62-c037f1874fc2" exit-reason="" on_node="node3" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798407472" exec-time="0" queue-time="0" op-digest="b54ecfd890695b1d31ba4a35d60d54ef"/>
          </lrm_resource>
          <lrm_resource id="db" class="ocf" provider="heartbeat" type="pgsqlms">
            <lrm_rsc_op id="db_last_0" operation_key="db_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="15:27:0:eb2d830f-8ff7-4d61-8c62-c037f1874fc2" transition-magic="0:0;15:27:0:eb2d830f-8ff7-4d61-8c62-c037f1874fc2" exit-reason="" on_node="node3" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1798407475" exec-time="2131" queue-time="0" op-digest="15e1b3ebe03f94c7be946797d43972f5" op-force-restart=" pgdata datadir recovery_template " op-restart-digest="00850a6c3ac54411ea10f2afc11d3eaa"/>
            <lrm_rsc_op id="db_monitor_16000" operation_key="db_monitor_16000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="16:27:0:eb2d830f-8ff7-4d61-8c62-c037f1874fc2" transition-magic="0:0;16:27:0:eb2d830f-8ff7-4d61-8c62-c037f1874fc2" exit-reason="" on_node="node3" call-id="6" rc-code="0" op-status="0" interval="16000" last-rc-change="1798407480" exec-time="1614" queue-time="4" op-digest="4851f71a4ac856711e9d6898711043a2"/>
          </lrm_resource>
          <lrm_resource id="db-address" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="db-address_last_0" operation_key="db-address_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="6:27:7:eb2d830f-8ff7-4d61-8c62-c037f1874fc2" transition-magic="0:7;6:27:7:eb2d830f-8ff7-4d61-8c62-c037f1874fc2" exit-reason="" on_node="node3" call-id="3" rc-code="7" op-status="0" interval="0" last-rc-change="1798407475" exec-time="299" queue-time="7" op-digest="78ecb381c536b4a46c51543515a46d1e"/>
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
