<cib crm_feature_set="3.20.5" validate-with="pacemaker-4.0" admin_epoch="0" epoch="11" num_updates="80" have-quorum="1" dc-uuid="1" cib-last-written="Fri Jan 15 08:00:20 2027" update-origin="node2">
 <configuration>
  <crm_config>
   <cluster_property_set id="cib-bootstrap-options">
    <nvpair id="opt-stonith-enabled" name="stonith-enabled" value="true" />
    <nvpair id="opt-no-quorum-policy" name="no-quorum-policy" value="stop" />
    <nvpair id="opt-priority-fencing-delay" name="priority-fencing-delay" value="4s" />
    <nvpair id="cib-bootstrap-options-dc-version" name="dc-version" value="0.3.0-systole" />
    <nvpair id="cib-bootstrap-options-cluster-infrastructure" name="cluster-infrastructure" value="embedded" />
    <nvpair id="cib-bootstrap-options-have-watchdog" name="have-watchdog" value="false" />
    <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="demo" />
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="node1" />
   <node id="2" uname="node2" />
   <node id="3" uname="node3" />
  </nodes>
  <resources>
   <primitive id="fence" class="stonith" type="fence_demo">
    <instance_attributes id="fence-params">
     <nvpair id="fence-pcmk_host_list" name="pcmk_host_list" value="node1 node2 node3" />
     <nvpair id="fence-pcmk_delay_base" name="pcmk_delay_base" value="6s" />
    </instance_attributes>
    <operations>
     <op id="fence-monitor" name="monitor" interval="60s" timeout="20s" />
    </operations>
   </primitive>
   <group id="site">
    <primitive id="VIP" class="ocf" provider="systole" type="Dummy">
     <operations>
      <op id="VIP-start" name="start" interval="0s" timeout="20s" />
      <op id="VIP-stop" name="stop" interval="0s" timeout="20s" />
      <op id="VIP-monitor" name="monitor" interval="10s" timeout="20s" />
     </operations>
    </primitive>
    <primitive id="WEB" class="ocf" provider="systole" type="Dummy">
     <operations>
      <op id="WEB-start" name="start" interval="0s" timeout="20s" />
      <op id="WEB-stop" name="stop" interval="0s" timeout="20s" />
      <op id="WEB-monitor" name="monitor" interval="10s" timeout="20s" />
     </operations>
    </primitive>
   </group>
   <group id="batch">
    <primitive id="job1" class="ocf" provider="systole" type="Dummy">
     <operations>
      <op id="job1-start" name="start" interval="0s" timeout="20s" />
      <op id="job1-stop" name="stop" interval="0s" timeout="20s" />
      <op id="job1-monitor" name="monitor" interval="10s" timeout="20s" />
     </operations>
    </primitive>
    <primitive id="job2" class="ocf" provider="systole" type="Dummy">
     <operations>
      <op id="job2-start" name="start" interval="0s" timeout="20s" />
      <op id="job2-stop" name="stop" interval="0s" timeout="20s" />
      <op id="job2-monitor" name="monitor" interval="10s" timeout="20s" />
     </operations>
    </primitive>
    <primitive id="job3" class="ocf" provider="systole" type="Dummy">
     <operations>
      <op id="job3-start" name="start" interval="0s" timeout="20s" />
      <op id="job3-stop" name="stop" interval="0s" timeout="20s" />
      <op id="job3-monitor" name="monitor" interval="10s" timeout="20s" />
     </operations>
    </primitive>
   </group>
   <primitive id="pdu" class="stonith" type="fence_demo">
    <instance_attributes id="pdu-params">
     <nvpair id="pdu-pcmk_host_list" name="pcmk_host_list" value="far" />
    </instance_attributes>
    <operations>
     <op id="pdu-monitor" name="monitor" interval="60s" timeout="20s" />
    </operations>
   </primitive>
   <primitive id="far" class="ocf" provider="pacemaker" type="remote">
    <operations>
     <op id="far-start" name="start" interval="0s" timeout="20s" />
     <op id="far-stop" name="stop" interval="0s" timeout="20s" />
     <op id="far-monitor" name="monitor" interval="10s" timeout="20s" />
    </operations>
   </primitive>
   <primitive id="edge-far" class="ocf" provider="systole" type="Dummy">
    <meta_attributes id="edge-far-meta">
     <nvpair id="edge-far-migrate" name="allow-migrate" value="true" />
    </meta_attributes>
    <operations>
     <op id="edge-far-start" name="start" interval="0s" timeout="20s" />
     <op id="edge-far-stop" name="stop" interval="0s" timeout="20s" />
     <op id="edge-far-monitor" name="monitor" interval="10s" timeout="20s" />
    </operations>
   </primitive>
   <primitive id="machine" class="ocf" provider="systole" type="Dummy">
    <meta_attributes id="machine-meta">
     <nvpair id="machine-migrate" name="allow-migrate" value="true" />
    </meta_attributes>
    <operations>
     <op id="machine-start" name="start" interval="0s" timeout="20s" />
     <op id="machine-stop" name="stop" interval="0s" timeout="20s" />
     <op id="machine-monitor" name="monitor" interval="10s" timeout="20s" />
    </operations>
   </primitive>
  </resources>
  <constraints>
   <rsc_location id="site-node1" rsc="site" node="node1" score="60" />
   <rsc_location id="site-node2" rsc="site" node="node2" score="45" />
   <rsc_colocation id="batch-site" rsc="batch" with-rsc="site" score="-INFINITY" />
   <rsc_order id="site-batch" first="site" then="batch" />
   <rsc_location id="edge-far-there" rsc="edge-far" node="far" score="500" />
   <rsc_location id="far-only" rsc-pattern="!^edge-" node="far" score="-INFINITY" resource-discovery="never" />
   <rsc_location id="wish-machine" rsc="machine" node="node1" score="1000" />
   <rsc_location id="wish-edge-far" rsc="edge-far" node="node3" score="0" />
   <rsc_location id="wish-site" rsc="site" node="node3" score="1000" />
   <rsc_location id="far-moved" rsc="far" node="node2" score="500" />
  </constraints>
  <fencing-topology />
  <rsc_defaults>
   <meta_attributes id="rsc-defaults">
    <nvpair id="stickiness" name="resource-stickiness" value="100" />
   </meta_attributes>
  </rsc_defaults>
 </configuration>
 <status>
  <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="join" member_since="1800000001">
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="fence" class="stonith" type="fence_demo">
      <lrm_rsc_op id="fence_last_0" operation_key="fence_monitor_0" operation="monitor" crm_feature_set="3.20.5" transition-key="2:2:7:00000000-0000-4000-0001-000000000001" transition-magic="0:7;2:2:7:00000000-0000-4000-0001-000000000001" on_node="node1" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1800000002" op-digest="fe8a22326062e1e9d529035d00a961c7" />
     </lrm_resource>
     <lrm_resource id="VIP" class="ocf" provider="systole" type="Dummy">
      <lrm_rsc_op id="VIP_last_0" operation_key="VIP_stop_0" operation="stop" crm_feature_set="3.20.5" transition-key="11:20:0:00000000-0000-4000-0001-000000000001" transition-magic="0:0;11:20:0:00000000-0000-4000-0001-000000000001" on_node="node1" call-id="26" rc-code="0" op-status="0" interval="0" last-rc-change="1800000021" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" />
     </lrm_resource>
     <lrm_resource id="WEB" class="ocf" provider="systole" type="Dummy">
      <lrm_rsc_op id="WEB_last_0" operation_key="WEB_stop_0" operation="stop" crm_feature_set="3.20.5" transition-key="15:15:0:00000000-0000-4000-0001-000000000001" transition-magic="0:0;15:15:0:00000000-0000-4000-0001-000000000001" on_node="node1" call-id="24" rc-code="0" op-status="0" interval="0" last-rc-change="1800000020" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" />
     </lrm_resource>
     <lrm_resource id="job1" class="ocf" provider="systole" type="Dummy">
      <lrm_rsc_op id="job1_last_0" operation_key="job1_start_0" operation="start" crm_feature_set="3.20.5" transition-key="17:23:0:00000000-0000-4000-0001-000000000001" transition-magic="0:0;17:23:0:00000000-0000-4000-0001-000000000001" on_node="node1" call-id="27" rc-code="0" op-status="0" interval="0" last-rc-change="1800000025" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" />
      <lrm_rsc_op id="job1_monitor_10000" operation_key="job1_monitor_10000" operation="monitor" crm_feature_set="3.20.5" transition-key="18:23:0:00000000-0000-4000-0001-000000000001" transition-magic="0:0;18:23:0:00000000-0000-4000-0001-000000000001" on_node="node1" call-id="28" rc-code="0" op-status="0" interval="10000" last-rc-change="1800000027" op-digest="4811cef7f7f94e3a35a70be7916cb2fd" />
     </lrm_resource>
     <lrm_resource id="job2" class="ocf" provider="systole" type="Dummy">
      <lrm_rsc_op id="job2_last_0" operation_key="job2_start_0" operation="start" crm_feature_set="3.20.5" transition-key="19:23:0:00000000-0000-4000-0001-000000000001" transition-magic="0:0;19:23:0:00000000-0000-4000-0001-000000000001" on_node="node1" call-id="29" rc-code="0" op-status="0" interval="0" last-rc-change="1800000027" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" />
      <lrm_rsc_op id="job2_monitor_10000" operation_key="job2_monitor_10000" operation="monitor" crm_feature_set="3.20.5" transition-key="20:23:0:00000000-0000-4000-0001-000000000001" transition-magic="0:0;20:23:0:00000000-0000-4000-0001-000000000001" on_node="node1" call-id="31" rc-code="0" op-status="0" interval="10000" last-rc-change="1800000029" op-digest="4811cef7f7f94e3a35a70be7916cb2fd" />
     </lrm_resource>
     <lrm_resource id="job3" class="ocf" provider="systole" type="Dummy">
      <lrm_rsc_op id="job3_last_0" operation_key="job3_start_0" operation="start" crm_feature_set="3.20.5" transition-key="21:23:0:00000000-0000-4000-0001-000000000001" transition-magic="0:0;21:23:0:00000000-0000-4000-0001-000000000001" on_node="node1" call-id="30" rc-code="0" op-status="0" interval="0" last-rc-change="1800000029" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" />
      <lrm_rsc_op id="job3_monitor_10000" operation_key="job3_monitor_10000" operation="monitor" crm_feature_set="3.20.5" transition-key="25:24:0:00000000-0000-4000-0001-000000000001" transition-magic="0:0;25:24:0:00000000-0000-4000-0001-000000000001" on_node="node1" call-id="32" rc-code="0" op-status="0" interval="10000" last-rc-change="1800000030" op-digest="4811cef7f7f94e3a35a70be7916cb2fd" />
     </lrm_resource>
     <lrm_resource id="pdu" class="stonith" type="fence_demo">
      <lrm_rsc_op id="pdu_last_0" operation_key="pdu_monitor_0" operation="monitor" crm_feature_set="3.20.5" transition-key="7:3:7:00000000-0000-4000-0001-000000000001" transition-magic="0:7;7:3:7:00000000-0000-4000-0001-000000000001" on_node="node1" call-id="4" rc-code="7" op-status="0" interval="0" last-rc-change="1800000002" op-digest="f29af7c84c311941f493f74df09e34e5" />
     </lrm_resource>
     <lrm_resource id="far" class="ocf" provider="pacemaker" type="remote">
      <lrm_rsc_op id="far_last_0" operation_key="far_start_0" operation="start" crm_feature_set="3.20.5" transition-key="32:12:0:00000000-0000-4000-0001-000000000001" transition-magic="0:0;32:12:0:00000000-0000-4000-0001-000000000001" on_node="node1" call-id="22" rc-code="0" op-status="0" interval="0" last-rc-change="1800000015" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" />
      <lrm_rsc_op id="far_last_failure_0" operation_key="far_monitor_10000" operation="monitor" crm_feature_set="3.20.5" transition-key="32:4:0:00000000-0000-4000-0001-000000000001" transition-magic="4:1;32:4:0:00000000-0000-4000-0001-000000000001" on_node="node1" call-id="17" rc-code="1" op-status="4" interval="10000" last-rc-change="1800000013" op-digest="4811cef7f7f94e3a35a70be7916cb2fd" />
      <lrm_rsc_op id="far_migrate_to_0" operation_key="far_migrate_to_0" operation="migrate_to" crm_feature_set="3.20.5" transition-key="34:17:0:00000000-0000-4000-0001-000000000001" transition-magic="0:0;34:17:0:00000000-0000-4000-0001-000000000001" on_node="node1" call-id="23" rc-code="0" op-status="0" interval="0" last-rc-change="1800000021" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" migrate_source="node1" migrate_target="node2" />
     </lrm_resource>
     <lrm_resource id="edge-far" class="ocf" provider="systole" type="Dummy">
      <lrm_rsc_op id="edge-far_last_0" operation_key="edge-far_monitor_0" operation="monitor" crm_feature_set="3.20.5" transition-key="11:11:7:00000000-0000-4000-0001-000000000001" transition-magic="0:7;11:11:7:00000000-0000-4000-0001-000000000001" on_node="node1" call-id="20" rc-code="7" op-status="0" interval="0" last-rc-change="1800000015" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" />
     </lrm_resource>
     <lrm_resource id="machine" class="ocf" provider="systole" type="Dummy">
      <lrm_rsc_op id="machine_last_0" operation_key="machine_monitor_0" operation="monitor" crm_feature_set="3.20.5" transition-key="10:3:7:00000000-0000-4000-0001-000000000001" transition-magic="0:7;10:3:7:00000000-0000-4000-0001-000000000001" on_node="node1" call-id="12" rc-code="7" op-status="0" interval="0" last-rc-change="1800000002" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" />
      <lrm_rsc_op id="machine_migrate_from_0" operation_key="machine_migrate_from_0" operation="migrate_from" crm_feature_set="3.20.5" transition-key="44:15:0:00000000-0000-4000-0001-000000000001" transition-magic="0:0;44:15:0:00000000-0000-4000-0001-000000000001" on_node="node1" call-id="21" rc-code="0" op-status="0" interval="0" last-rc-change="1800000018" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" migrate_source="node2" migrate_target="node1" />
      <lrm_rsc_op id="machine_monitor_10000" operation_key="machine_monitor_10000" operation="monitor" crm_feature_set="3.20.5" transition-key="38:16:0:00000000-0000-4000-0001-000000000001" transition-magic="0:0;38:16:0:00000000-0000-4000-0001-000000000001" on_node="node1" call-id="25" rc-code="0" op-status="0" interval="10000" last-rc-change="1800000020" op-digest="4811cef7f7f94e3a35a70be7916cb2fd" />
     </lrm_resource>
    </lrm_resources>
   </lrm>
   <transient_attributes id="1">
    <instance_attributes id="status-1">
     <nvpair id="status-1-.feature-set" name="#feature-set" value="3.20.5" />
     <nvpair id="status-1-master-db" name="master-db" value="10" />
     <nvpair id="status-1-fail-count-far.monitor_10000" name="fail-count-far#monitor_10000" value="1" />
     <nvpair id="status-1-last-failure-far.monitor_10000" name="last-failure-far#monitor_10000" value="1800000013" />
    </instance_attributes>
   </transient_attributes>
  </node_state>
  <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="join" member_since="1800000001">
   <lrm id="2">
    <lrm_resources>
     <lrm_resource id="fence" class="stonith" type="fence_demo">
      <lrm_rsc_op id="fence_last_0" operation_key="fence_start_0" operation="start" crm_feature_set="3.20.5" transition-key="32:2:0:00000000-0000-4000-0001-000000000001" transition-magic="0:0;32:2:0:00000000-0000-4000-0001-000000000001" on_node="node2" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1800000002" op-digest="fe8a22326062e1e9d529035d00a961c7" />
      <lrm_rsc_op id="fence_monitor_60000" operation_key="fence_monitor_60000" operation="monitor" crm_feature_set="3.20.5" transition-key="29:3:0:00000000-0000-4000-0001-000000000001" transition-magic="0:0;29:3:0:00000000-0000-4000-0001-000000000001" on_node="node2" call-id="11" rc-code="0" op-status="0" interval="60000" last-rc-change="1800000003" op-digest="3a394d30d9325d5d36f5858ec97f5467" />
     </lrm_resource>
     <lrm_resource id="VIP" class="ocf" provider="systole" type="Dummy">
      <lrm_rsc_op id="VIP_last_0" operation_key="VIP_monitor_0" operation="monitor" crm_feature_set="3.20.5" transition-key="13:2:7:00000000-0000-4000-0001-000000000001" transition-magic="0:7;13:2:7:00000000-0000-4000-0001-000000000001" on_node="node2" call-id="4" rc-code="7" op-status="0" interval="0" last-rc-change="1800000002" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" />
     </lrm_resource>
     <lrm_resource id="WEB" class="ocf" provider="systole" type="Dummy">
      <lrm_rsc_op id="WEB_last_0" operation_key="WEB_monitor_0" operation="monitor" crm_feature_set="3.20.5" transition-key="14:2:7:00000000-0000-4000-0001-000000000001" transition-magic="0:7;14:2:7:00000000-0000-4000-0001-000000000001" on_node="node2" call-id="9" rc-code="7" op-status="0" interval="0" last-rc-change="1800000002" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" />
     </lrm_resource>
     <lrm_resource id="job1" class="ocf" provider="systole" type="Dummy">
      <lrm_rsc_op id="job1_last_0" operation_key="job1_monitor_0" operation="monitor" crm_feature_set="3.20.5" transition-key="15:2:7:00000000-0000-4000-0001-000000000001" transition-magic="0:7;15:2:7:00000000-0000-4000-0001-000000000001" on_node="node2" call-id="2" rc-code="7" op-status="0" interval="0" last-rc-change="1800000002" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" />
     </lrm_resource>
     <lrm_resource id="job2" class="ocf" provider="systole" type="Dummy">
      <lrm_rsc_op id="job2_last_0" operation_key="job2_monitor_0" operation="monitor" crm_feature_set="3.20.5" transition-key="14:3:7:00000000-0000-4000-0001-000000000001" transition-magic="0:7;14:3:7:00000000-0000-4000-0001-000000000001" on_node="node2" call-id="10" rc-code="7" op-status="0" interval="0" last-rc-change="1800000002" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" />
     </lrm_resource>
     <lrm_resource id="job3" class="ocf" provider="systole" type="Dummy">
      <lrm_rsc_op id="job3_last_0" operation_key="job3_monitor_0" operation="monitor" crm_feature_set="3.20.5" transition-key="15:3:7:00000000-0000-4000-0001-000000000001" transition-magic="0:7;15:3:7:00000000-0000-4000-0001-000000000001" on_node="node2" call-id="6" rc-code="7" op-status="0" interval="0" last-rc-change="1800000002" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" />
     </lrm_resource>
     <lrm_resource id="pdu" class="stonith" type="fence_demo">
      <lrm_rsc_op id="pdu_last_0" operation_key="pdu_start_0" operation="start" crm_feature_set="3.20.5" transition-key="48:3:0:00000000-0000-4000-0001-000000000001" transition-magic="0:0;48:3:0:00000000-0000-4000-0001-000000000001" on_node="node2" call-id="13" rc-code="0" op-status="0" interval="0" last-rc-change="1800000002" op-digest="f29af7c84c311941f493f74df09e34e5" />
      <lrm_rsc_op id="pdu_monitor_60000" operation_key="pdu_monitor_60000" operation="monitor" crm_feature_set="3.20.5" transition-key="29:4:0:00000000-0000-4000-0001-000000000001" transition-magic="0:0;29:4:0:00000000-0000-4000-0001-000000000001" on_node="node2" call-id="14" rc-code="0" op-status="0" interval="60000" last-rc-change="1800000004" op-digest="68f8c576914ca974b3088fbd4246a3ea" />
     </lrm_resource>
     <lrm_resource id="far" class="ocf" provider="pacemaker" type="remote">
      <lrm_rsc_op id="far_last_0" operation_key="far_monitor_0" operation="monitor" crm_feature_set="3.20.5" transition-key="17:3:7:00000000-0000-4000-0001-000000000001" transition-magic="0:7;17:3:7:00000000-0000-4000-0001-000000000001" on_node="node2" call-id="7" rc-code="7" op-status="0" interval="0" last-rc-change="1800000002" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" />
      <lrm_rsc_op id="far_migrate_from_0" operation_key="far_migrate_from_0" operation="migrate_from" crm_feature_set="3.20.5" transition-key="35:17:0:00000000-0000-4000-0001-000000000001" transition-magic="0:0;35:17:0:00000000-0000-4000-0001-000000000001" on_node="node2" call-id="21" rc-code="0" op-status="0" interval="0" last-rc-change="1800000021" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" migrate_source="node1" migrate_target="node2" />
      <lrm_rsc_op id="far_monitor_10000" operation_key="far_monitor_10000" operation="monitor" crm_feature_set="3.20.5" transition-key="34:18:0:00000000-0000-4000-0001-000000000001" transition-magic="0:0;34:18:0:00000000-0000-4000-0001-000000000001" on_node="node2" call-id="22" rc-code="0" op-status="0" interval="10000" last-rc-change="1800000021" op-digest="4811cef7f7f94e3a35a70be7916cb2fd" />
     </lrm_resource>
     <lrm_resource id="edge-far" class="ocf" provider="systole" type="Dummy">
      <lrm_rsc_op id="edge-far_last_0" operation_key="edge-far_start_0" operation="start" crm_feature_set="3.20.5" transition-key="34:13:0:00000000-0000-4000-0001-000000000001" transition-magic="0:0;34:13:0:00000000-0000-4000-0001-000000000001" on_node="node2" call-id="17" rc-code="0" op-status="0" interval="0" last-rc-change="1800000017" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" />
      <lrm_rsc_op id="edge-far_monitor_10000" operation_key="edge-far_monitor_10000" operation="monitor" crm_feature_set="3.20.5" transition-key="39:15:0:00000000-0000-4000-0001-000000000001" transition-magic="0:0;39:15:0:00000000-0000-4000-0001-000000000001" on_node="node2" call-id="19" rc-code="0" op-status="0" interval="10000" last-rc-change="1800000018" op-digest="4811cef7f7f94e3a35a70be7916cb2fd" />
     </lrm_resource>
     <lrm_resource id="machine" class="ocf" provider="systole" type="Dummy">
      <lrm_rsc_op id="machine_last_0" operation_key="machine_stop_0" operation="stop" crm_feature_set="3.20.5" transition-key="40:15:0:00000000-0000-4000-0001-000000000001" transition-magic="0:0;40:15:0:00000000-0000-4000-0001-000000000001" on_node="node2" call-id="20" rc-code="0" op-status="0" interval="0" last-rc-change="1800000019" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" />
     </lrm_resource>
    </lrm_resources>
   </lrm>
   <transient_attributes id="2">
    <instance_attributes id="status-2">
     <nvpair id="status-2-.feature-set" name="#feature-set" value="3.20.5" />
    </instance_attributes>
   </transient_attributes>
  </node_state>
  <node_state id="3" uname="node3" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="join" member_since="1800000001">
   <lrm id="3">
    <lrm_resources>
     <lrm_resource id="fence" class="stonith" type="fence_demo">
      <lrm_rsc_op id="fence_last_0" operation_key="fence_monitor_0" operation="monitor" crm_feature_set="3.20.5" transition-key="22:2:7:00000000-0000-4000-0001-000000000001" transition-magic="0:7;22:2:7:00000000-0000-4000-0001-000000000001" on_node="node3" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1800000002" op-digest="fe8a22326062e1e9d529035d00a961c7" />
     </lrm_resource>
     <lrm_resource id="VIP" class="ocf" provider="systole" type="Dummy">
      <lrm_rsc_op id="VIP_last_0" operation_key="VIP_start_0" operation="start" crm_feature_set="3.20.5" transition-key="10:22:0:00000000-0000-4000-0001-000000000001" transition-magic="0:0;10:22:0:00000000-0000-4000-0001-000000000001" on_node="node3" call-id="20" rc-code="0" op-status="0" interval="0" last-rc-change="1800000023" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" />
      <lrm_rsc_op id="VIP_monitor_10000" operation_key="VIP_monitor_10000" operation="monitor" crm_feature_set="3.20.5" transition-key="11:22:0:00000000-0000-4000-0001-000000000001" transition-magic="0:0;11:22:0:00000000-0000-4000-0001-000000000001" on_node="node3" call-id="21" rc-code="0" op-status="0" interval="10000" last-rc-change="1800000024" op-digest="4811cef7f7f94e3a35a70be7916cb2fd" />
     </lrm_resource>
     <lrm_resource id="WEB" class="ocf" provider="systole" type="Dummy">
      <lrm_rsc_op id="WEB_last_0" operation_key="WEB_start_0" operation="start" crm_feature_set="3.20.5" transition-key="12:22:0:00000000-0000-4000-0001-000000000001" transition-magic="0:0;12:22:0:00000000-0000-4000-0001-000000000001" on_node="node3" call-id="22" rc-code="0" op-status="0" interval="0" last-rc-change="1800000024" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" />
      <lrm_rsc_op id="WEB_monitor_10000" operation_key="WEB_monitor_10000" operation="monitor" crm_feature_set="3.20.5" transition-key="12:23:0:00000000-0000-4000-0001-000000000001" transition-magic="0:0;12:23:0:00000000-0000-4000-0001-000000000001" on_node="node3" call-id="23" rc-code="0" op-status="0" interval="10000" last-rc-change="1800000025" op-digest="4811cef7f7f94e3a35a70be7916cb2fd" />
     </lrm_resource>
     <lrm_resource id="job1" class="ocf" provider="systole" type="Dummy">
      <lrm_rsc_op id="job1_last_0" operation_key="job1_stop_0" operation="stop" crm_feature_set="3.20.5" transition-key="22:15:0:00000000-0000-4000-0001-000000000001" transition-magic="0:0;22:15:0:00000000-0000-4000-0001-000000000001" on_node="node3" call-id="19" rc-code="0" op-status="0" interval="0" last-rc-change="1800000018" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" />
     </lrm_resource>
     <lrm_resource id="job2" class="ocf" provider="systole" type="Dummy">
      <lrm_rsc_op id="job2_last_0" operation_key="job2_stop_0" operation="stop" crm_feature_set="3.20.5" transition-key="25:15:0:00000000-0000-4000-0001-000000000001" transition-magic="0:0;25:15:0:00000000-0000-4000-0001-000000000001" on_node="node3" call-id="18" rc-code="0" op-status="0" interval="0" last-rc-change="1800000017" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" />
     </lrm_resource>
     <lrm_resource id="job3" class="ocf" provider="systole" type="Dummy">
      <lrm_rsc_op id="job3_last_0" operation_key="job3_stop_0" operation="stop" crm_feature_set="3.20.5" transition-key="27:14:0:00000000-0000-4000-0001-000000000001" transition-magic="0:0;27:14:0:00000000-0000-4000-0001-000000000001" on_node="node3" call-id="17" rc-code="0" op-status="0" interval="0" last-rc-change="1800000017" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" />
     </lrm_resource>
     <lrm_resource id="pdu" class="stonith" type="fence_demo">
      <lrm_rsc_op id="pdu_last_0" operation_key="pdu_monitor_0" operation="monitor" crm_feature_set="3.20.5" transition-key="24:3:7:00000000-0000-4000-0001-000000000001" transition-magic="0:7;24:3:7:00000000-0000-4000-0001-000000000001" on_node="node3" call-id="4" rc-code="7" op-status="0" interval="0" last-rc-change="1800000002" op-digest="f29af7c84c311941f493f74df09e34e5" />
     </lrm_resource>
     <lrm_resource id="far" class="ocf" provider="pacemaker" type="remote">
      <lrm_rsc_op id="far_last_0" operation_key="far_monitor_0" operation="monitor" crm_feature_set="3.20.5" transition-key="25:3:7:00000000-0000-4000-0001-000000000001" transition-magic="0:7;25:3:7:00000000-0000-4000-0001-000000000001" on_node="node3" call-id="6" rc-code="7" op-status="0" interval="0" last-rc-change="1800000002" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" />
     </lrm_resource>
     <lrm_resource id="edge-far" class="ocf" provider="systole" type="Dummy">
      <lrm_rsc_op id="edge-far_last_0" operation_key="edge-far_monitor_0" operation="monitor" crm_feature_set="3.20.5" transition-key="26:3:7:00000000-0000-4000-0001-000000000001" transition-magic="0:7;26:3:7:00000000-0000-4000-0001-000000000001" on_node="node3" call-id="7" rc-code="7" op-status="0" interval="0" last-rc-change="1800000002" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" />
     </lrm_resource>
     <lrm_resource id="machine" class="ocf" provider="systole" type="Dummy">
      <lrm_rsc_op id="machine_last_0" operation_key="machine_monitor_0" operation="monitor" crm_feature_set="3.20.5" transition-key="27:3:7:00000000-0000-4000-0001-000000000001" transition-magic="0:7;27:3:7:00000000-0000-4000-0001-000000000001" on_node="node3" call-id="9" rc-code="7" op-status="0" interval="0" last-rc-change="1800000002" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" />
     </lrm_resource>
    </lrm_resources>
   </lrm>
   <transient_attributes id="3">
    <instance_attributes id="status-3">
     <nvpair id="status-3-.feature-set" name="#feature-set" value="3.20.5" />
     <nvpair id="status-3-master-db" name="master-db" value="5" />
    </instance_attributes>
   </transient_attributes>
  </node_state>
  <tickets>
   <ticket_state id="site-a" granted="true" last-granted="1800000002" />
  </tickets>
  <node_state id="far" uname="far" remote_node="true" in_ccm="true" node_fenced="0" expected="member" crm-debug-origin="remote" member_since="1800000021">
   <lrm id="far">
    <lrm_resources>
     <lrm_resource id="edge-far" class="ocf" provider="systole" type="Dummy">
      <lrm_rsc_op id="edge-far_last_0" operation_key="edge-far_monitor_0" operation="monitor" crm_feature_set="3.20.5" transition-key="7:18:7:00000000-0000-4000-0001-000000000001" transition-magic="0:7;7:18:7:00000000-0000-4000-0001-000000000001" on_node="far" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1800000021" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" />
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>
