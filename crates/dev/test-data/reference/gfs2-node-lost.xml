<cib crm_feature_set="3.20.5" validate-with="pacemaker-4.0" admin_epoch="0" epoch="7" num_updates="30" have-quorum="1" dc-uuid="2" cib-last-written="Mon Dec 28 01:40:25 2026" update-origin="node1" update-client="systole" update-user="root">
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
      <node id="2" uname="node2">
        <instance_attributes id="nodes-2">
          <nvpair id="nodes-2-fence-proven" name="fence-proven" value="2026-12-28T01:40:23Z reboot by power on node1 digest=1af23a9012f0910c37e0aae046226e17"/>
        </instance_attributes>
      </node>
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
    <node_state id="1" uname="node1" in_ccm="false" crmd="offline" join="down" expected="down" crm-debug-origin="join" member_since="0"/>
    <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="join" member_since="1798422059">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="power" class="stonith" type="fence_vms">
            <lrm_rsc_op id="power_last_0" operation_key="power_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="7:1:0:e5e82e75-7f7e-484f-a429-69654d90b711" transition-magic="0:0;7:1:0:e5e82e75-7f7e-484f-a429-69654d90b711" exit-reason="" on_node="node2" call-id="14" rc-code="0" op-status="0" interval="0" last-rc-change="1798422132" exec-time="443" queue-time="44" op-digest="7bf8817fa401fcb287b7bfaddbe1d606"/>
            <lrm_rsc_op id="power_monitor_3600000" operation_key="power_monitor_3600000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="8:1:0:e5e82e75-7f7e-484f-a429-69654d90b711" transition-magic="0:0;8:1:0:e5e82e75-7f7e-484f-a429-69654d90b711" exit-reason="" on_node="node2" call-id="15" rc-code="0" op-status="0" interval="3600000" last-rc-change="1798422133" exec-time="86" queue-time="1" op-digest="1e80c816a743ef7b17a02a191225b2c1"/>
          </lrm_resource>
          <lrm_resource id="locking-dlm" class="ocf" provider="pacemaker" type="controld">
            <lrm_rsc_op id="locking-dlm_last_0" operation_key="locking-dlm_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="21:11:0:0b5b27cd-e16f-4335-94fd-da704e91b40b" transition-magic="0:0;21:11:0:0b5b27cd-e16f-4335-94fd-da704e91b40b" exit-reason="" on_node="node2" call-id="6" rc-code="0" op-status="0" interval="0" last-rc-change="1798422074" exec-time="5225" queue-time="41" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="locking-dlm_monitor_100000" operation_key="locking-dlm_monitor_100000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="22:11:0:0b5b27cd-e16f-4335-94fd-da704e91b40b" transition-magic="0:0;22:11:0:0b5b27cd-e16f-4335-94fd-da704e91b40b" exit-reason="" on_node="node2" call-id="7" rc-code="0" op-status="0" interval="100000" last-rc-change="1798422080" exec-time="338" queue-time="109" op-digest="de868df81783c495481b770f8fd6294a"/>
          </lrm_resource>
          <lrm_resource id="locking-lvm" class="ocf" provider="heartbeat" type="lvmlockd">
            <lrm_rsc_op id="locking-lvm_last_0" operation_key="locking-lvm_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="23:11:0:0b5b27cd-e16f-4335-94fd-da704e91b40b" transition-magic="0:0;23:11:0:0b5b27cd-e16f-4335-94fd-da704e91b40b" exit-reason="" on_node="node2" call-id="8" rc-code="0" op-status="0" interval="0" last-rc-change="1798422080" exec-time="2712" queue-time="11" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="locking-lvm_monitor_300000" operation_key="locking-lvm_monitor_300000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="24:11:0:0b5b27cd-e16f-4335-94fd-da704e91b40b" transition-magic="0:0;24:11:0:0b5b27cd-e16f-4335-94fd-da704e91b40b" exit-reason="" on_node="node2" call-id="9" rc-code="0" op-status="0" interval="300000" last-rc-change="1798422083" exec-time="1020" queue-time="22" op-digest="de868df81783c495481b770f8fd6294a"/>
          </lrm_resource>
          <lrm_resource id="data-volume" class="ocf" provider="heartbeat" type="LVM-activate">
            <lrm_rsc_op id="data-volume_last_0" operation_key="data-volume_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="41:11:0:0b5b27cd-e16f-4335-94fd-da704e91b40b" transition-magic="0:0;41:11:0:0b5b27cd-e16f-4335-94fd-da704e91b40b" exit-reason="" on_node="node2" call-id="10" rc-code="0" op-status="0" interval="0" last-rc-change="1798422083" exec-time="14698" queue-time="10" op-digest="efd87c85495f6222c22b3db77ba466cb"/>
            <lrm_rsc_op id="data-volume_monitor_300000" operation_key="data-volume_monitor_300000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="42:11:0:0b5b27cd-e16f-4335-94fd-da704e91b40b" transition-magic="0:0;42:11:0:0b5b27cd-e16f-4335-94fd-da704e91b40b" exit-reason="" on_node="node2" call-id="11" rc-code="0" op-status="0" interval="300000" last-rc-change="1798422098" exec-time="322" queue-time="103" op-digest="894d6eef5a2955075d27e5f8d364f2b6"/>
          </lrm_resource>
          <lrm_resource id="data-files" class="ocf" provider="heartbeat" type="Filesystem">
            <lrm_rsc_op id="data-files_last_0" operation_key="data-files_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="43:11:0:0b5b27cd-e16f-4335-94fd-da704e91b40b" transition-magic="0:0;43:11:0:0b5b27cd-e16f-4335-94fd-da704e91b40b" exit-reason="" on_node="node2" call-id="12" rc-code="0" op-status="0" interval="0" last-rc-change="1798422098" exec-time="3520" queue-time="55" op-digest="f3b5825c9ef7d2e12683a98b41633625"/>
            <lrm_rsc_op id="data-files_monitor_300000" operation_key="data-files_monitor_300000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="44:11:0:0b5b27cd-e16f-4335-94fd-da704e91b40b" transition-magic="0:0;44:11:0:0b5b27cd-e16f-4335-94fd-da704e91b40b" exit-reason="" on_node="node2" call-id="13" rc-code="0" op-status="0" interval="300000" last-rc-change="1798422102" exec-time="2395" queue-time="1" op-digest="75ff913d43c872942518d381b9b6f7d7"/>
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
