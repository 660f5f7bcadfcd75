<cib crm_feature_set="3.20.5" validate-with="pacemaker-4.0" admin_epoch="0" epoch="4" num_updates="19" have-quorum="1" cib-last-written="Mon Dec 28 02:05:12 2026" update-origin="node1" update-client="pcs" dc-uuid="3" update-user="root">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-dc-version" name="dc-version" value="0.3.0-systole"/>
        <nvpair id="cib-bootstrap-options-cluster-infrastructure" name="cluster-infrastructure" value="corosync"/>
        <nvpair id="cib-bootstrap-options-have-watchdog" name="have-watchdog" value="true"/>
        <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="demo"/>
        <nvpair id="cib-bootstrap-options-interlock" name="interlock" value="enforce"/>
        <nvpair id="cib-bootstrap-options-load-threshold" name="load-threshold" value="2000%"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1"/>
      <node id="2" uname="node2"/>
      <node id="3" uname="node3"/>
    </nodes>
    <resources>
      <primitive id="disk" class="stonith" type="fence_sbd">
        <instance_attributes id="disk-instance_attributes">
          <nvpair id="disk-instance_attributes-devices" name="devices" value="/dev/disk/by-id/virtio-sbd"/>
          <nvpair id="disk-instance_attributes-pcmk_host_list" name="pcmk_host_list" value="node1 node2 node3"/>
          <nvpair id="disk-instance_attributes-pcmk_off_timeout" name="pcmk_off_timeout" value="150"/>
          <nvpair id="disk-instance_attributes-pcmk_reboot_timeout" name="pcmk_reboot_timeout" value="150"/>
          <nvpair id="disk-instance_attributes-power_timeout" name="power_timeout" value="90"/>
        </instance_attributes>
        <operations>
          <op timeout="601s" name="monitor" interval="100min" id="disk-monitor-interval-10min"/>
          <op timeout="601s" name="start" interval="0s" id="disk-start-interval-0s"/>
        </operations>
      </primitive>
      <group id="service">
        <primitive id="data" class="ocf" type="Filesystem" provider="heartbeat">
          <instance_attributes id="data-instance_attributes">
            <nvpair id="data-instance_attributes-device" name="device" value="/dev/disk/by-id/virtio-shared"/>
            <nvpair id="data-instance_attributes-directory" name="directory" value="/srv/data"/>
            <nvpair id="data-instance_attributes-fstype" name="fstype" value="ext4"/>
          </instance_attributes>
          <operations>
            <op timeout="601s" name="monitor" interval="100s" id="data-monitor-interval-10s"/>
            <op timeout="601s" name="start" interval="0s" id="data-start-interval-0s"/>
            <op timeout="601s" name="stop" interval="0s" id="data-stop-interval-0s"/>
          </operations>
        </primitive>
        <primitive id="address" class="ocf" type="IPaddr2" provider="heartbeat">
          <instance_attributes id="address-instance_attributes">
            <nvpair id="address-instance_attributes-cidr_netmask" name="cidr_netmask" value="24"/>
            <nvpair id="address-instance_attributes-ip" name="ip" value="10.88.2.100"/>
          </instance_attributes>
          <operations>
            <op timeout="601s" name="monitor" interval="300s" id="address-monitor-interval-30s"/>
            <op timeout="601s" name="start" interval="0s" id="address-start-interval-0s"/>
            <op timeout="601s" name="stop" interval="0s" id="address-stop-interval-0s"/>
          </operations>
        </primitive>
      </group>
    </resources>
    <constraints>
      <rsc_location id="location-service-node1-100" rsc="service" node="node1" score="100"/>
      <rsc_location id="location-service-node2-50" rsc="service" node="node2" score="50"/>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="rsc_defaults-meta_attributes">
        <nvpair id="rsc_defaults-meta_attributes-resource-stickiness" name="resource-stickiness" value="200"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="join" member_since="1798423444">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="disk" class="stonith" type="fence_sbd">
            <lrm_rsc_op id="disk_last_0" operation_key="disk_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="4:3:0:e948f1f5-61bb-4e9c-9bf0-caa671517355" transition-magic="0:0;4:3:0:e948f1f5-61bb-4e9c-9bf0-caa671517355" exit-reason="" on_node="node1" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1798423502" exec-time="45916" queue-time="58" op-digest="2a5c85d7d53e68b5ec071192a3aff55f"/>
            <lrm_rsc_op id="disk_monitor_6000000" operation_key="disk_monitor_6000000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="8:4:0:e948f1f5-61bb-4e9c-9bf0-caa671517355" transition-magic="0:0;8:4:0:e948f1f5-61bb-4e9c-9bf0-caa671517355" exit-reason="" on_node="node1" call-id="8" rc-code="0" op-status="0" interval="6000000" last-rc-change="1798423557" exec-time="23963" queue-time="15" op-digest="7fc419953b5e1001d07c499d0c9a588e"/>
          </lrm_resource>
          <lrm_resource id="data" class="ocf" provider="heartbeat" type="Filesystem">
            <lrm_rsc_op id="data_last_0" operation_key="data_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="9:4:0:e948f1f5-61bb-4e9c-9bf0-caa671517355" transition-magic="0:0;9:4:0:e948f1f5-61bb-4e9c-9bf0-caa671517355" exit-reason="" on_node="node1" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1798423548" exec-time="12642" queue-time="272" op-digest="ca145fb621315594257b91dac3f9c279"/>
            <lrm_rsc_op id="data_monitor_100000" operation_key="data_monitor_100000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="10:4:0:e948f1f5-61bb-4e9c-9bf0-caa671517355" transition-magic="0:0;10:4:0:e948f1f5-61bb-4e9c-9bf0-caa671517355" exit-reason="" on_node="node1" call-id="7" rc-code="0" op-status="0" interval="100000" last-rc-change="1798423569" exec-time="5268" queue-time="69" op-digest="00e3101f41ec798a79bf0edb8ec3e56d"/>
          </lrm_resource>
          <lrm_resource id="address" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="address_last_0" operation_key="address_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="11:4:0:e948f1f5-61bb-4e9c-9bf0-caa671517355" transition-magic="0:0;11:4:0:e948f1f5-61bb-4e9c-9bf0-caa671517355" exit-reason="" on_node="node1" call-id="6" rc-code="0" op-status="0" interval="0" last-rc-change="1798423562" exec-time="6499" queue-time="99" op-digest="57e96cb841e3b2edd7d070f7db4d157a"/>
            <lrm_rsc_op id="address_monitor_300000" operation_key="address_monitor_300000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="12:4:0:e948f1f5-61bb-4e9c-9bf0-caa671517355" transition-magic="0:0;12:4:0:e948f1f5-61bb-4e9c-9bf0-caa671517355" exit-reason="" on_node="node1" call-id="9" rc-code="0" op-status="0" interval="300000" last-rc-change="1798423576" exec-time="7219" queue-time="0" op-digest="7e3699e59ade06780caa87f09beb31ff"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-.feature-set" name="#feature-set" value="3.20.5"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
    <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="join" member_since="1798423444">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="disk" class="stonith" type="fence_sbd">
            <lrm_rsc_op id="disk_last_0" operation_key="disk_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="2:3:7:e948f1f5-61bb-4e9c-9bf0-caa671517355" transition-magic="0:7;2:3:7:e948f1f5-61bb-4e9c-9bf0-caa671517355" exit-reason="" on_node="node2" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798423499" exec-time="0" queue-time="0" op-digest="2a5c85d7d53e68b5ec071192a3aff55f"/>
          </lrm_resource>
          <lrm_resource id="data" class="ocf" provider="heartbeat" type="Filesystem">
            <lrm_rsc_op id="data_last_0" operation_key="data_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="3:4:7:e948f1f5-61bb-4e9c-9bf0-caa671517355" transition-magic="0:7;3:4:7:e948f1f5-61bb-4e9c-9bf0-caa671517355" exit-reason="" on_node="node2" call-id="3" rc-code="7" op-status="0" interval="0" last-rc-change="1798423514" exec-time="22429" queue-time="1311" op-digest="ca145fb621315594257b91dac3f9c279"/>
          </lrm_resource>
          <lrm_resource id="address" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="address_last_0" operation_key="address_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="4:4:7:e948f1f5-61bb-4e9c-9bf0-caa671517355" transition-magic="0:7;4:4:7:e948f1f5-61bb-4e9c-9bf0-caa671517355" exit-reason="" on_node="node2" call-id="2" rc-code="7" op-status="0" interval="0" last-rc-change="1798423514" exec-time="20735" queue-time="2743" op-digest="57e96cb841e3b2edd7d070f7db4d157a"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-.feature-set" name="#feature-set" value="3.20.5"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
    <node_state id="3" uname="node3" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="join" member_since="1798423444">
      <lrm id="3">
        <lrm_resources>
          <lrm_resource id="disk" class="stonith" type="fence_sbd">
            <lrm_rsc_op id="disk_last_0" operation_key="disk_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="3:3:7:e948f1f5-61bb-4e9c-9bf0-caa671517355" transition-magic="0:7;3:3:7:e948f1f5-61bb-4e9c-9bf0-caa671517355" exit-reason="" on_node="node3" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798423499" exec-time="0" queue-time="0" op-digest="2a5c85d7d53e68b5ec071192a3aff55f"/>
          </lrm_resource>
          <lrm_resource id="data" class="ocf" provider="heartbeat" type="Filesystem">
            <lrm_rsc_op id="data_last_0" operation_key="data_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="5:4:7:e948f1f5-61bb-4e9c-9bf0-caa671517355" transition-magic="0:7;5:4:7:e948f1f5-61bb-4e9c-9bf0-caa671517355" exit-reason="" on_node="node3" call-id="2" rc-code="7" op-status="0" interval="0" last-rc-change="1798423514" exec-time="21195" queue-time="1447" op-digest="ca145fb621315594257b91dac3f9c279"/>
          </lrm_resource>
          <lrm_resource id="address" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="address_last_0" operation_key="address_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="6:4:7:e948f1f5-61bb-4e9c-9bf0-caa671517355" transition-magic="0:7;6:4:7:e948f1f5-61bb-4e9c-9bf0-caa671517355" exit-reason="" on_node="node3" call-id="3" rc-code="7" op-status="0" interval="0" last-rc-change="1798423514" exec-time="20581" queue-time="2788" op-digest="57e96cb841e3b2edd7d070f7db4d157a"/>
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
