<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="12" num_updates="0" admin_epoch="0" cib-last-written="Sat Nov 21 09:58:11 2026" update-origin="alpha" update-client="cibadmin" update-user="root" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="false"/>
        <nvpair id="cib-bootstrap-options-infrastructure" name="cluster-infrastructure" value="corosync"/>
        <nvpair id="cib-bootstrap-options-version" name="dc-version" value="2.1.5-own"/>
        <nvpair id="cib-bootstrap-options-name" name="cluster-name" value="town"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="alpha">
        <instance_attributes id="nodes-1">
          <nvpair id="nodes-1-site" name="site" value="east"/>
        </instance_attributes>
      </node>
      <node id="2" uname="beta">
        <instance_attributes id="nodes-2">
          <nvpair id="nodes-2-site" name="site" value="west"/>
        </instance_attributes>
      </node>
      <node id="3" uname="gamma"/>
    </nodes>
    <resources>
      <primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
        <instance_attributes id="vip-instance_attributes">
          <nvpair id="vip-ip" name="ip" value="192.0.2.10"/>
        </instance_attributes>
        <operations>
          <op id="vip-monitor" name="monitor" interval="10s" timeout="20s"/>
        </operations>
      </primitive>
      <group id="web">
        <primitive id="web-fs" class="ocf" provider="heartbeat" type="Filesystem">
          <meta_attributes id="web-fs-meta"/>
        </primitive>
        <primitive id="web-server" class="ocf" provider="heartbeat" type="apache" description="the web site">
          <operations>
            <op id="web-server-monitor" name="monitor" interval="20s"/>
          </operations>
        </primitive>
      </group>
      <clone id="ping-clone">
        <primitive id="ping" class="ocf" provider="pacemaker" type="ping">
          <instance_attributes id="ping-params">
            <nvpair id="ping-hosts" name="host_list" value="192.0.2.1 192.0.2.2"/>
            <nvpair id="ping-mult" name="multiplier" value="100"/>
          </instance_attributes>
          <operations>
            <op id="ping-monitor" name="monitor" interval="10s"/>
          </operations>
        </primitive>
      </clone>
      <clone id="db-clone">
        <meta_attributes id="db-clone-meta">
          <nvpair id="db-clone-promotable" name="promotable" value="true"/>
        </meta_attributes>
        <primitive id="db" class="ocf" provider="pacemaker" type="Stateful">
          <operations>
            <op id="db-monitor-p" name="monitor" interval="10s" role="Promoted"/>
            <op id="db-monitor-u" name="monitor" interval="11s" role="Unpromoted"/>
          </operations>
        </primitive>
      </clone>
      <primitive id="spare" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="spare-meta">
          <nvpair id="spare-role" name="target-role" value="Stopped"/>
        </meta_attributes>
      </primitive>
      <primitive id="timer" class="systemd" type="backup"/>
    </resources>
    <constraints>
      <rsc_location id="cli-prefer-vip" rsc="vip" node="alpha" score="100"/>
      <rsc_location id="no-web-on-gamma" rsc="web" node="gamma" score="-INFINITY"/>
      <rsc_location id="db-not-gamma" rsc="db-clone" role="Promoted" node="gamma" score="-50"/>
      <rsc_colocation id="vip-with-web" rsc="vip" with-rsc="web" score="INFINITY"/>
      <rsc_colocation id="timer-with-db" rsc="timer" with-rsc="db-clone" with-rsc-role="Promoted" score="10"/>
      <rsc_order id="web-first" first="web" then="vip"/>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="rsc-options">
        <nvpair id="rsc-options-stickiness" name="resource-stickiness" value="1"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status>
    <node_state id="1" uname="alpha" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="own">
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-pingd" name="pingd" value="200"/>
          <nvpair id="status-1-master-db" name="master-db" value="10"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="vip_last_0" operation_key="vip_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" on_node="alpha" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="00b33024faa29667a75591f76303da03"/>
            <lrm_rsc_op id="vip_monitor_10000" operation_key="vip_monitor_10000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" on_node="alpha" call-id="3" rc-code="0" op-status="0" interval="10000" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="54b7fd1da173418e25a82febbea4877b"/>
          </lrm_resource>
          <lrm_resource id="web-fs" class="ocf" provider="heartbeat" type="Filesystem">
            <lrm_rsc_op id="web-fs_last_0" operation_key="web-fs_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" on_node="alpha" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="web-server" class="ocf" provider="heartbeat" type="apache">
            <lrm_rsc_op id="web-server_last_0" operation_key="web-server_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" on_node="alpha" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="web-server_monitor_20000" operation_key="web-server_monitor_20000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" on_node="alpha" call-id="3" rc-code="0" op-status="0" interval="20000" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
          <lrm_resource id="ping" class="ocf" provider="pacemaker" type="ping">
            <lrm_rsc_op id="ping_last_0" operation_key="ping_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" on_node="alpha" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="1d02317ed6ba604585911f3564848615"/>
            <lrm_rsc_op id="ping_monitor_10000" operation_key="ping_monitor_10000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" on_node="alpha" call-id="3" rc-code="0" op-status="0" interval="10000" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="33ed23df8fb8dd8cd64ff62f59d7b251"/>
          </lrm_resource>
          <lrm_resource id="db" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="db_last_0" operation_key="db_promote_0" operation="promote" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" on_node="alpha" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="db_monitor_10000" operation_key="db_monitor_10000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="4:-1:8:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:8;4:-1:8:5e5e5e5e-0000-4000-8000-000000000001" on_node="alpha" call-id="4" rc-code="8" op-status="0" interval="10000" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
          <lrm_resource id="spare" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="spare_last_0" operation_key="spare_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" on_node="alpha" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="timer" class="systemd" type="backup">
            <lrm_rsc_op id="timer_last_0" operation_key="timer_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" on_node="alpha" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="beta" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="own">
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-pingd" name="pingd" value="100"/>
          <nvpair id="status-2-master-db" name="master-db" value="5"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="vip_last_0" operation_key="vip_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" on_node="beta" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="00b33024faa29667a75591f76303da03"/>
          </lrm_resource>
          <lrm_resource id="web-fs" class="ocf" provider="heartbeat" type="Filesystem">
            <lrm_rsc_op id="web-fs_last_0" operation_key="web-fs_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" on_node="beta" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="web-server" class="ocf" provider="heartbeat" type="apache">
            <lrm_rsc_op id="web-server_last_0" operation_key="web-server_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" on_node="beta" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="ping" class="ocf" provider="pacemaker" type="ping">
            <lrm_rsc_op id="ping_last_0" operation_key="ping_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" on_node="beta" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="1d02317ed6ba604585911f3564848615"/>
            <lrm_rsc_op id="ping_monitor_10000" operation_key="ping_monitor_10000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" on_node="beta" call-id="3" rc-code="0" op-status="0" interval="10000" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="33ed23df8fb8dd8cd64ff62f59d7b251"/>
          </lrm_resource>
          <lrm_resource id="db" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="db_last_0" operation_key="db_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" on_node="beta" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="db_monitor_11000" operation_key="db_monitor_11000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" on_node="beta" call-id="3" rc-code="0" op-status="0" interval="11000" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
          <lrm_resource id="spare" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="spare_last_0" operation_key="spare_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" on_node="beta" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="timer" class="systemd" type="backup">
            <lrm_rsc_op id="timer_last_0" operation_key="timer_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" on_node="beta" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="3" uname="gamma" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="own">
      <transient_attributes id="3">
        <instance_attributes id="status-3">
          <nvpair id="status-3-pingd" name="pingd" value="0"/>
          <nvpair id="status-3-master-db" name="master-db" value="5"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="3">
        <lrm_resources>
          <lrm_resource id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="vip_last_0" operation_key="vip_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" on_node="gamma" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="00b33024faa29667a75591f76303da03"/>
          </lrm_resource>
          <lrm_resource id="web-fs" class="ocf" provider="heartbeat" type="Filesystem">
            <lrm_rsc_op id="web-fs_last_0" operation_key="web-fs_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" on_node="gamma" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="web-server" class="ocf" provider="heartbeat" type="apache">
            <lrm_rsc_op id="web-server_last_0" operation_key="web-server_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" on_node="gamma" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="ping" class="ocf" provider="pacemaker" type="ping">
            <lrm_rsc_op id="ping_last_0" operation_key="ping_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" on_node="gamma" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="1d02317ed6ba604585911f3564848615"/>
            <lrm_rsc_op id="ping_monitor_10000" operation_key="ping_monitor_10000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" on_node="gamma" call-id="3" rc-code="0" op-status="0" interval="10000" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="33ed23df8fb8dd8cd64ff62f59d7b251"/>
          </lrm_resource>
          <lrm_resource id="db" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="db_last_0" operation_key="db_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" on_node="gamma" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="db_monitor_11000" operation_key="db_monitor_11000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" on_node="gamma" call-id="3" rc-code="0" op-status="0" interval="11000" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
          <lrm_resource id="spare" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="spare_last_0" operation_key="spare_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" on_node="gamma" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="timer" class="systemd" type="backup">
            <lrm_rsc_op id="timer_last_0" operation_key="timer_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" on_node="gamma" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
