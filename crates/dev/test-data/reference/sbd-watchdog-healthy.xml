<cib crm_feature_set="3.20.5" validate-with="pacemaker-4.0" admin_epoch="0" epoch="4" num_updates="12" have-quorum="1" dc-uuid="1" cib-last-written="Mon Dec 28 01:12:44 2026" update-origin="node1" update-client="pcs" update-user="root">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-dc-version" name="dc-version" value="0.3.0-systole"/>
        <nvpair id="cib-bootstrap-options-cluster-infrastructure" name="cluster-infrastructure" value="corosync"/>
        <nvpair id="cib-bootstrap-options-have-watchdog" name="have-watchdog" value="true"/>
        <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="demo"/>
        <nvpair id="cib-bootstrap-options-stonith-watchdog-tim" name="stonith-watchdog-timeout" value="70s"/>
        <nvpair id="cib-bootstrap-options-interlock" name="interlock" value="enforce"/>
        <nvpair id="cib-bootstrap-options-load-threshold" name="load-threshold" value="2000%"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1"/>
      <node id="2" uname="node2"/>
    </nodes>
    <resources>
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
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="join" member_since="1798420292">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="data" class="ocf" provider="heartbeat" type="Filesystem">
            <lrm_rsc_op id="data_last_0" operation_key="data_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="5:4:0:06a0e8f7-6004-4ac6-9c62-2d7557398249" transition-magic="0:0;5:4:0:06a0e8f7-6004-4ac6-9c62-2d7557398249" exit-reason="" on_node="node1" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1798420437" exec-time="25469" queue-time="856" op-digest="ca145fb621315594257b91dac3f9c279"/>
            <lrm_rsc_op id="data_monitor_100000" operation_key="data_monitor_100000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="6:4:0:06a0e8f7-6004-4ac6-9c62-2d7557398249" transition-magic="0:0;6:4:0:06a0e8f7-6004-4ac6-9c62-2d7557398249" exit-reason="" on_node="node1" call-id="4" rc-code="0" op-status="0" interval="100000" last-rc-change="1798420467" exec-time="20207" queue-time="353" op-digest="00e3101f41ec798a79bf0edb8ec3e56d"/>
          </lrm_resource>
          <lrm_resource id="address" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="address_last_0" operation_key="address_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="7:4:0:06a0e8f7-6004-4ac6-9c62-2d7557398249" transition-magic="0:0;7:4:0:06a0e8f7-6004-4ac6-9c62-2d7557398249" exit-reason="" on_node="node1" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1798420467" exec-time="26985" queue-time="382" op-digest="57e96cb841e3b2edd7d070f7db4d157a"/>
            <lrm_rsc_op id="address_monitor_300000" operation_key="address_monitor_300000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="8:4:0:06a0e8f7-6004-4ac6-9c62-2d7557398249" transition-magic="0:0;8:4:0:06a0e8f7-6004-4ac6-9c62-2d7557398249" exit-reason="" on_node="node1" call-id="6" rc-code="0" op-status="0" interval="300000" last-rc-change="1798420498" exec-time="8591" queue-time="290" op-digest="7e3699e59ade06780caa87f09beb31ff"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-.feature-set" name="#feature-set" value="3.20.5"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
    <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="join" member_since="1798420310">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="data" class="ocf" provider="heartbeat" type="Filesystem">
            <lrm_rsc_op id="data_last_0" operation_key="data_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="3:4:7:06a0e8f7-6004-4ac6-9c62-2d7557398249" transition-magic="0:7;3:4:7:06a0e8f7-6004-4ac6-9c62-2d7557398249" exit-reason="" on_node="node2" call-id="2" rc-code="7" op-status="0" interval="0" last-rc-change="1798420370" exec-time="58447" queue-time="2333" op-digest="ca145fb621315594257b91dac3f9c279"/>
          </lrm_resource>
          <lrm_resource id="address" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="address_last_0" operation_key="address_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="4:4:7:06a0e8f7-6004-4ac6-9c62-2d7557398249" transition-magic="0:7;4:4:7:06a0e8f7-6004-4ac6-9c62-2d7557398249" exit-reason="" on_node="node2" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798420370" exec-time="49911" queue-time="4848" op-digest="57e96cb841e3b2edd7d070f7db4d157a"/>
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
