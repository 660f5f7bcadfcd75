<cib crm_feature_set="3.20.5" validate-with="pacemaker-4.0" admin_epoch="0" epoch="6" num_updates="17" have-quorum="1" dc-uuid="2" cib-last-written="Mon Dec 28 00:35:35 2026" update-origin="node1" update-client="pcs" update-user="root">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-dc-version" name="dc-version" value="0.3.0-systole"/>
        <nvpair id="cib-bootstrap-options-cluster-infrastructure" name="cluster-infrastructure" value="corosync"/>
        <nvpair id="cib-bootstrap-options-have-watchdog" name="have-watchdog" value="false"/>
        <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="storage"/>
        <nvpair id="cib-bootstrap-options-no-quorum-policy" name="no-quorum-policy" value="freeze"/>
        <nvpair id="cib-bootstrap-options-interlock" name="interlock" value="enforce"/>
        <nvpair id="cib-bootstrap-options-load-threshold" name="load-threshold" value="2000%"/>
        <nvpair id="cib-bootstrap-options-stonith-timeout" name="stonith-timeout" value="180s"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1"/>
      <node id="2" uname="node2"/>
    </nodes>
    <resources>
      <primitive id="power" class="stonith" type="fence_vms">
        <instance_attributes id="power-instance_attributes">
          <nvpair id="power-instance_attributes-pcmk_delay_base" name="pcmk_delay_base" value="node1:15s"/>
          <nvpair id="power-instance_attributes-pcmk_early_fencing" name="pcmk_early_fencing" value="true"/>
          <nvpair id="power-instance_attributes-pcmk_host_list" name="pcmk_host_list" value="node1 node2"/>
        </instance_attributes>
        <operations>
          <op name="monitor" interval="1h" timeout="601s" id="power-monitor-interval-1h"/>
          <op name="start" interval="0s" timeout="601s" id="power-start-interval-0s"/>
        </operations>
      </primitive>
      <clone id="locking-clone">
        <group id="locking">
          <primitive id="locking-dlm" class="ocf" type="controld" provider="pacemaker">
            <operations>
              <op timeout="601s" name="monitor" interval="100s" on-fail="fence" id="locking-dlm-monitor-interval-10s"/>
              <op timeout="601s" name="start" interval="0s" id="locking-dlm-start-interval-0s"/>
              <op timeout="601s" name="stop" interval="0s" id="locking-dlm-stop-interval-0s"/>
            </operations>
          </primitive>
          <primitive id="locking-lvm" class="ocf" type="lvmlockd" provider="heartbeat">
            <operations>
              <op timeout="601s" name="monitor" interval="300s" on-fail="fence" id="locking-lvm-monitor-interval-30s"/>
              <op timeout="601s" name="start" interval="0s" id="locking-lvm-start-interval-0s"/>
              <op timeout="601s" name="stop" interval="0s" id="locking-lvm-stop-interval-0s"/>
            </operations>
          </primitive>
        </group>
        <meta_attributes id="locking-clone-meta_attributes">
          <nvpair id="locking-clone-meta_attributes-interleave" name="interleave" value="true"/>
        </meta_attributes>
      </clone>
      <clone id="data-clone">
        <group id="data">
          <primitive id="data-volume" class="ocf" type="LVM-activate" provider="heartbeat">
            <instance_attributes id="data-volume-instance_attributes">
              <nvpair id="data-volume-instance_attributes-activation_mode" name="activation_mode" value="shared"/>
              <nvpair id="data-volume-instance_attributes-lvname" name="lvname" value="data"/>
              <nvpair id="data-volume-instance_attributes-vg_access_mode" name="vg_access_mode" value="lvmlockd"/>
              <nvpair id="data-volume-instance_attributes-vgname" name="vgname" value="vg0"/>
            </instance_attributes>
            <operations>
              <op timeout="601s" name="monitor" interval="300s" id="data-volume-monitor-interval-30s"/>
              <op timeout="601s" name="start" interval="0s" id="data-volume-start-interval-0s"/>
              <op timeout="601s" name="stop" interval="0s" id="data-volume-stop-interval-0s"/>
            </operations>
          </primitive>
          <primitive id="data-files" class="ocf" type="Filesystem" provider="heartbeat">
            <instance_attributes id="data-files-instance_attributes">
              <nvpair id="data-files-instance_attributes-device" name="device" value="/dev/vg0/data"/>
              <nvpair id="data-files-instance_attributes-directory" name="directory" value="/srv/data"/>
              <nvpair id="data-files-instance_attributes-fstype" name="fstype" value="gfs2"/>
              <nvpair id="data-files-instance_attributes-options" name="options" value="noatime"/>
            </instance_attributes>
            <operations>
              <op timeout="601s" name="monitor" interval="300s" on-fail="fence" id="data-files-monitor-interval-30s"/>
              <op timeout="601s" name="start" interval="0s" id="data-files-start-interval-0s"/>
              <op timeout="601s" name="stop" interval="0s" id="data-files-stop-interval-0s"/>
            </operations>
          </primitive>
        </group>
        <meta_attributes id="data-clone-meta_attributes">
          <nvpair id="data-clone-meta_attributes-interleave" name="interleave" value="true"/>
        </meta_attributes>
      </clone>
    </resources>
    <constraints>
      <rsc_order first="locking-clone" then="data-clone" first-action="start" then-action="start" id="order-locking-clone-data-clone-mandatory"/>
      <rsc_colocation rsc="data-clone" with-rsc="locking-clone" score="INFINITY" id="colocation-data-clone-locking-clone-INFINITY"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="join" member_since="1798418049">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="power" class="stonith" type="fence_vms">
            <lrm_rsc_op id="power_last_0" operation_key="power_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="3:4:0:38b66c6a-9698-4923-b762-1d050c65d29a" transition-magic="0:0;3:4:0:38b66c6a-9698-4923-b762-1d050c65d29a" exit-reason="" on_node="node1" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1798418075" exec-time="196" queue-time="36" op-digest="7bf8817fa401fcb287b7bfaddbe1d606"/>
            <lrm_rsc_op id="power_monitor_3600000" operation_key="power_monitor_3600000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="4:4:0:38b66c6a-9698-4923-b762-1d050c65d29a" transition-magic="0:0;4:4:0:38b66c6a-9698-4923-b762-1d050c65d29a" exit-reason="" on_node="node1" call-id="3" rc-code="0" op-status="0" interval="3600000" last-rc-change="1798418076" exec-time="200" queue-time="6" op-digest="1e80c816a743ef7b17a02a191225b2c1"/>
          </lrm_resource>
          <lrm_resource id="locking-dlm" class="ocf" provider="pacemaker" type="controld">
            <lrm_rsc_op id="locking-dlm_last_0" operation_key="locking-dlm_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="16:5:0:38b66c6a-9698-4923-b762-1d050c65d29a" transition-magic="0:0;16:5:0:38b66c6a-9698-4923-b762-1d050c65d29a" exit-reason="" on_node="node1" call-id="6" rc-code="0" op-status="0" interval="0" last-rc-change="1798418091" exec-time="13724" queue-time="1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="locking-dlm_monitor_100000" operation_key="locking-dlm_monitor_100000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="17:5:0:38b66c6a-9698-4923-b762-1d050c65d29a" transition-magic="0:0;17:5:0:38b66c6a-9698-4923-b762-1d050c65d29a" exit-reason="" on_node="node1" call-id="7" rc-code="0" op-status="0" interval="100000" last-rc-change="1798418106" exec-time="2439" queue-time="265" op-digest="de868df81783c495481b770f8fd6294a"/>
          </lrm_resource>
          <lrm_resource id="locking-lvm" class="ocf" provider="heartbeat" type="lvmlockd">
            <lrm_rsc_op id="locking-lvm_last_0" operation_key="locking-lvm_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="18:5:0:38b66c6a-9698-4923-b762-1d050c65d29a" transition-magic="0:0;18:5:0:38b66c6a-9698-4923-b762-1d050c65d29a" exit-reason="" on_node="node1" call-id="8" rc-code="0" op-status="0" interval="0" last-rc-change="1798418106" exec-time="12530" queue-time="131" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="locking-lvm_monitor_300000" operation_key="locking-lvm_monitor_300000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="19:5:0:38b66c6a-9698-4923-b762-1d050c65d29a" transition-magic="0:0;19:5:0:38b66c6a-9698-4923-b762-1d050c65d29a" exit-reason="" on_node="node1" call-id="9" rc-code="0" op-status="0" interval="300000" last-rc-change="1798418119" exec-time="797" queue-time="0" op-digest="de868df81783c495481b770f8fd6294a"/>
          </lrm_resource>
          <lrm_resource id="data-volume" class="ocf" provider="heartbeat" type="LVM-activate">
            <lrm_rsc_op id="data-volume_last_0" operation_key="data-volume_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="6:6:7:38b66c6a-9698-4923-b762-1d050c65d29a" transition-magic="0:0;6:6:7:38b66c6a-9698-4923-b762-1d050c65d29a" exit-reason="" on_node="node1" call-id="10" rc-code="0" op-status="0" interval="0" last-rc-change="1798418137" exec-time="2656" queue-time="66" op-digest="efd87c85495f6222c22b3db77ba466cb"/>
            <lrm_rsc_op id="data-volume_last_failure_0" operation_key="data-volume_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="6:6:7:38b66c6a-9698-4923-b762-1d050c65d29a" transition-magic="0:0;6:6:7:38b66c6a-9698-4923-b762-1d050c65d29a" exit-reason="" on_node="node1" call-id="10" rc-code="0" op-status="0" interval="0" last-rc-change="1798418137" exec-time="2656" queue-time="66" op-digest="efd87c85495f6222c22b3db77ba466cb"/>
            <lrm_rsc_op id="data-volume_monitor_300000" operation_key="data-volume_monitor_300000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="33:7:0:38b66c6a-9698-4923-b762-1d050c65d29a" transition-magic="0:0;33:7:0:38b66c6a-9698-4923-b762-1d050c65d29a" exit-reason="" on_node="node1" call-id="12" rc-code="0" op-status="0" interval="300000" last-rc-change="1798418147" exec-time="3941" queue-time="111" op-digest="894d6eef5a2955075d27e5f8d364f2b6"/>
          </lrm_resource>
          <lrm_resource id="data-files" class="ocf" provider="heartbeat" type="Filesystem">
            <lrm_rsc_op id="data-files_last_0" operation_key="data-files_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="34:7:0:38b66c6a-9698-4923-b762-1d050c65d29a" transition-magic="0:0;34:7:0:38b66c6a-9698-4923-b762-1d050c65d29a" exit-reason="" on_node="node1" call-id="13" rc-code="0" op-status="0" interval="0" last-rc-change="1798418151" exec-time="20040" queue-time="32" op-digest="f3b5825c9ef7d2e12683a98b41633625"/>
            <lrm_rsc_op id="data-files_monitor_300000" operation_key="data-files_monitor_300000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="35:7:0:38b66c6a-9698-4923-b762-1d050c65d29a" transition-magic="0:0;35:7:0:38b66c6a-9698-4923-b762-1d050c65d29a" exit-reason="" on_node="node1" call-id="14" rc-code="0" op-status="0" interval="300000" last-rc-change="1798418172" exec-time="7991" queue-time="5" op-digest="75ff913d43c872942518d381b9b6f7d7"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-.feature-set" name="#feature-set" value="3.20.5"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
    <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="join" member_since="1798418049">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="power" class="stonith" type="fence_vms">
            <lrm_rsc_op id="power_last_0" operation_key="power_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="2:4:7:38b66c6a-9698-4923-b762-1d050c65d29a" transition-magic="0:7;2:4:7:38b66c6a-9698-4923-b762-1d050c65d29a" exit-reason="" on_node="node2" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798418071" exec-time="0" queue-time="0" op-digest="7bf8817fa401fcb287b7bfaddbe1d606"/>
          </lrm_resource>
          <lrm_resource id="locking-dlm" class="ocf" provider="pacemaker" type="controld">
            <lrm_rsc_op id="locking-dlm_last_0" operation_key="locking-dlm_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="8:5:0:38b66c6a-9698-4923-b762-1d050c65d29a" transition-magic="0:0;8:5:0:38b66c6a-9698-4923-b762-1d050c65d29a" exit-reason="" on_node="node2" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1798418091" exec-time="8890" queue-time="1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="locking-dlm_monitor_100000" operation_key="locking-dlm_monitor_100000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="9:5:0:38b66c6a-9698-4923-b762-1d050c65d29a" transition-magic="0:0;9:5:0:38b66c6a-9698-4923-b762-1d050c65d29a" exit-reason="" on_node="node2" call-id="5" rc-code="0" op-status="0" interval="100000" last-rc-change="1798418100" exec-time="2312" queue-time="77" op-digest="de868df81783c495481b770f8fd6294a"/>
          </lrm_resource>
          <lrm_resource id="locking-lvm" class="ocf" provider="heartbeat" type="lvmlockd">
            <lrm_rsc_op id="locking-lvm_last_0" operation_key="locking-lvm_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="10:5:0:38b66c6a-9698-4923-b762-1d050c65d29a" transition-magic="0:0;10:5:0:38b66c6a-9698-4923-b762-1d050c65d29a" exit-reason="" on_node="node2" call-id="6" rc-code="0" op-status="0" interval="0" last-rc-change="1798418100" exec-time="11414" queue-time="37" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="locking-lvm_monitor_300000" operation_key="locking-lvm_monitor_300000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="11:5:0:38b66c6a-9698-4923-b762-1d050c65d29a" transition-magic="0:0;11:5:0:38b66c6a-9698-4923-b762-1d050c65d29a" exit-reason="" on_node="node2" call-id="7" rc-code="0" op-status="0" interval="300000" last-rc-change="1798418112" exec-time="2297" queue-time="36" op-digest="de868df81783c495481b770f8fd6294a"/>
          </lrm_resource>
          <lrm_resource id="data-volume" class="ocf" provider="heartbeat" type="LVM-activate">
            <lrm_rsc_op id="data-volume_last_0" operation_key="data-volume_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="40:7:0:38b66c6a-9698-4923-b762-1d050c65d29a" transition-magic="0:0;40:7:0:38b66c6a-9698-4923-b762-1d050c65d29a" exit-reason="" on_node="node2" call-id="10" rc-code="0" op-status="0" interval="0" last-rc-change="1798418150" exec-time="47287" queue-time="1" op-digest="efd87c85495f6222c22b3db77ba466cb"/>
            <lrm_rsc_op id="data-volume_monitor_300000" operation_key="data-volume_monitor_300000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="41:7:0:38b66c6a-9698-4923-b762-1d050c65d29a" transition-magic="0:0;41:7:0:38b66c6a-9698-4923-b762-1d050c65d29a" exit-reason="" on_node="node2" call-id="11" rc-code="0" op-status="0" interval="300000" last-rc-change="1798418198" exec-time="1871" queue-time="87" op-digest="894d6eef5a2955075d27e5f8d364f2b6"/>
          </lrm_resource>
          <lrm_resource id="data-files" class="ocf" provider="heartbeat" type="Filesystem">
            <lrm_rsc_op id="data-files_last_0" operation_key="data-files_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="42:7:0:38b66c6a-9698-4923-b762-1d050c65d29a" transition-magic="0:0;42:7:0:38b66c6a-9698-4923-b762-1d050c65d29a" exit-reason="" on_node="node2" call-id="12" rc-code="0" op-status="0" interval="0" last-rc-change="1798418198" exec-time="13656" queue-time="15" op-digest="f3b5825c9ef7d2e12683a98b41633625"/>
            <lrm_rsc_op id="data-files_monitor_300000" operation_key="data-files_monitor_300000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="43:7:0:38b66c6a-9698-4923-b762-1d050c65d29a" transition-magic="0:0;43:7:0:38b66c6a-9698-4923-b762-1d050c65d29a" exit-reason="" on_node="node2" call-id="13" rc-code="0" op-status="0" interval="300000" last-rc-change="1798418212" exec-time="1984" queue-time="1" op-digest="75ff913d43c872942518d381b9b6f7d7"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-.feature-set" name="#feature-set" value="3.20.5"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
  </status>
</cib>
