<cib crm_feature_set="3.20.5" validate-with="pacemaker-3.9" admin_epoch="0" epoch="8" num_updates="11" have-quorum="1" dc-uuid="2" cib-last-written="Mon Dec 28 06:21:18 2026" update-origin="node2" update-client="pcs" update-user="root">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-dc-version" name="dc-version" value="0.3.0-systole"/>
        <nvpair id="cib-bootstrap-options-cluster-infrastructure" name="cluster-infrastructure" value="corosync"/>
        <nvpair id="cib-bootstrap-options-have-watchdog" name="have-watchdog" value="true"/>
        <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="demo"/>
        <nvpair id="cib-bootstrap-options-stonith-watchdog-tim" name="stonith-watchdog-timeout" value="35s"/>
        <nvpair id="cib-bootstrap-options-load-threshold" name="load-threshold" value="2000%"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1">
        <instance_attributes id="nodes-1">
          <nvpair id="nodes-1-fence-proven" name="fence-proven" value="2026-12-28T06:16:56Z reboot by watchdog on node1 digest=77152ed1d3648faa503d4b961314aa8e"/>
        </instance_attributes>
      </node>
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
        <nvpair id="rsc_defaults-meta_attributes-fast-detection" name="fast-detection" value="true"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="false" crmd="offline" join="down" expected="down" crm-debug-origin="join" member_since="0"/>
    <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="join" member_since="1798438277">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="data" class="ocf" provider="heartbeat" type="Filesystem" watched="the mount at /srv/data">
            <lrm_rsc_op id="data_last_0" operation_key="data_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="3:12:0:6e1b3f9f-c4a5-4ab8-b3af-e430f01e9a3a" transition-magic="0:0;3:12:0:6e1b3f9f-c4a5-4ab8-b3af-e430f01e9a3a" exit-reason="" on_node="node2" call-id="9" rc-code="0" op-status="0" interval="0" last-rc-change="1798438969" exec-time="1281" queue-time="2" op-digest="ca145fb621315594257b91dac3f9c279"/>
            <lrm_rsc_op id="data_monitor_100000" operation_key="data_monitor_100000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="4:12:0:6e1b3f9f-c4a5-4ab8-b3af-e430f01e9a3a" transition-magic="0:0;4:12:0:6e1b3f9f-c4a5-4ab8-b3af-e430f01e9a3a" exit-reason="" on_node="node2" call-id="10" rc-code="0" op-status="0" interval="100000" last-rc-change="1798438971" exec-time="2086" queue-time="39" op-digest="00e3101f41ec798a79bf0edb8ec3e56d"/>
          </lrm_resource>
          <lrm_resource id="address" class="ocf" provider="heartbeat" type="IPaddr2" watched="the address 10.88.2.100 and its link">
            <lrm_rsc_op id="address_last_0" operation_key="address_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="6:12:0:6e1b3f9f-c4a5-4ab8-b3af-e430f01e9a3a" transition-magic="0:0;6:12:0:6e1b3f9f-c4a5-4ab8-b3af-e430f01e9a3a" exit-reason="" on_node="node2" call-id="11" rc-code="0" op-status="0" interval="0" last-rc-change="1798438971" exec-time="2457" queue-time="16" op-digest="57e96cb841e3b2edd7d070f7db4d157a"/>
            <lrm_rsc_op id="address_monitor_300000" operation_key="address_monitor_300000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="7:12:0:6e1b3f9f-c4a5-4ab8-b3af-e430f01e9a3a" transition-magic="0:0;7:12:0:6e1b3f9f-c4a5-4ab8-b3af-e430f01e9a3a" exit-reason="" on_node="node2" call-id="12" rc-code="0" op-status="0" interval="300000" last-rc-change="1798438973" exec-time="706" queue-time="0" op-digest="7e3699e59ade06780caa87f09beb31ff"/>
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
