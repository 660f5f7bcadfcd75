<cib crm_feature_set="3.20.5" validate-with="pacemaker-4.0" admin_epoch="0" epoch="14" num_updates="6" have-quorum="1" dc-uuid="2" cib-last-written="Mon Dec 28 00:51:08 2026" update-origin="node2" update-client="pcs" update-user="root">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-dc-version" name="dc-version" value="0.3.0-systole"/>
        <nvpair id="cib-bootstrap-options-cluster-infrastructure" name="cluster-infrastructure" value="corosync"/>
        <nvpair id="cib-bootstrap-options-have-watchdog" name="have-watchdog" value="false"/>
        <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="storage"/>
        <nvpair id="cib-bootstrap-options-priority-fencing-del" name="priority-fencing-delay" value="15s"/>
        <nvpair id="cib-bootstrap-options-interlock" name="interlock" value="enforce"/>
        <nvpair id="cib-bootstrap-options-load-threshold" name="load-threshold" value="2000%"/>
        <nvpair id="cib-bootstrap-options-stonith-timeout" name="stonith-timeout" value="180s"/>
        <nvpair id="cib-bootstrap-options-stonith-action" name="stonith-action" value="off"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1"/>
      <node id="2" uname="node2"/>
    </nodes>
    <resources>
      <primitive id="power" class="stonith" type="fence_vms">
        <instance_attributes id="power-instance_attributes">
          <nvpair id="power-instance_attributes-pcmk_host_list" name="pcmk_host_list" value="node1 node2"/>
        </instance_attributes>
        <operations>
          <op name="monitor" interval="1h" timeout="601s" id="power-monitor-interval-1h"/>
          <op name="start" interval="0s" timeout="601s" id="power-start-interval-0s"/>
        </operations>
      </primitive>
      <clone id="disk-clone">
        <primitive id="disk" class="ocf" type="drbd" provider="linbit">
          <instance_attributes id="disk-instance_attributes">
            <nvpair id="disk-instance_attributes-drbd_resource" name="drbd_resource" value="r0"/>
          </instance_attributes>
          <operations>
            <op timeout="601s" name="demote" interval="0s" id="disk-demote-interval-0s"/>
            <op timeout="601s" name="monitor" interval="90s" role="Promoted" id="disk-monitor-interval-9s"/>
            <op timeout="601s" name="monitor" interval="110s" role="Unpromoted" id="disk-monitor-interval-11s"/>
            <op timeout="601s" name="notify" interval="0s" id="disk-notify-interval-0s"/>
            <op timeout="601s" name="promote" interval="0s" id="disk-promote-interval-0s"/>
            <op timeout="601s" name="reload" interval="0s" id="disk-reload-interval-0s"/>
            <op timeout="601s" name="start" interval="0s" id="disk-start-interval-0s"/>
            <op timeout="601s" name="stop" interval="0s" id="disk-stop-interval-0s"/>
          </operations>
        </primitive>
        <meta_attributes id="disk-clone-meta_attributes">
          <nvpair id="disk-clone-meta_attributes-clone-max" name="clone-max" value="2"/>
          <nvpair id="disk-clone-meta_attributes-clone-node-max" name="clone-node-max" value="1"/>
          <nvpair id="disk-clone-meta_attributes-notify" name="notify" value="true"/>
          <nvpair id="disk-clone-meta_attributes-promotable" name="promotable" value="true"/>
          <nvpair id="disk-clone-meta_attributes-promoted-max" name="promoted-max" value="1"/>
        </meta_attributes>
      </clone>
      <group id="nfs-group">
        <primitive id="nfs-files" class="ocf" type="Filesystem" provider="heartbeat">
          <instance_attributes id="nfs-files-instance_attributes">
            <nvpair id="nfs-files-instance_attributes-device" name="device" value="/dev/drbd0"/>
            <nvpair id="nfs-files-instance_attributes-directory" name="directory" value="/srv/nfs"/>
            <nvpair id="nfs-files-instance_attributes-fstype" name="fstype" value="ext4"/>
          </instance_attributes>
          <operations>
            <op timeout="601s" name="monitor" interval="300s" id="nfs-files-monitor-interval-30s"/>
            <op timeout="601s" name="start" interval="0s" id="nfs-files-start-interval-0s"/>
            <op timeout="601s" name="stop" interval="0s" id="nfs-files-stop-interval-0s"/>
          </operations>
        </primitive>
        <primitive id="nfs" class="ocf" type="nfsserver" provider="heartbeat">
          <instance_attributes id="nfs-instance_attributes">
            <nvpair id="nfs-instance_attributes-nfs_server_scope" name="nfs_server_scope" value="10.88.0.120"/>
            <nvpair id="nfs-instance_attributes-nfs_shared_infodir" name="nfs_shared_infodir" value="/srv/nfs/.nfsinfo"/>
            <nvpair id="nfs-instance_attributes-nfsv4_only" name="nfsv4_only" value="true"/>
          </instance_attributes>
          <operations>
            <op timeout="601s" name="monitor" interval="300s" id="nfs-monitor-interval-30s"/>
            <op timeout="601s" name="start" interval="0s" id="nfs-start-interval-0s"/>
            <op timeout="601s" name="stop" interval="0s" id="nfs-stop-interval-0s"/>
          </operations>
        </primitive>
        <primitive id="nfs-export" class="ocf" type="exportfs" provider="heartbeat">
          <instance_attributes id="nfs-export-instance_attributes">
            <nvpair id="nfs-export-instance_attributes-clientspec" name="clientspec" value="10.88.0.0/24"/>
            <nvpair id="nfs-export-instance_attributes-directory" name="directory" value="/srv/nfs"/>
            <nvpair id="nfs-export-instance_attributes-fsid" name="fsid" value="1"/>
            <nvpair id="nfs-export-instance_attributes-options" name="options" value="rw,sync,no_root_squash"/>
          </instance_attributes>
          <operations>
            <op timeout="601s" name="monitor" interval="300s" id="nfs-export-monitor-interval-30s"/>
            <op timeout="601s" name="start" interval="0s" id="nfs-export-start-interval-0s"/>
            <op timeout="601s" name="stop" interval="0s" id="nfs-export-stop-interval-0s"/>
          </operations>
        </primitive>
        <primitive id="nfs-address" class="ocf" type="IPaddr2" provider="heartbeat">
          <instance_attributes id="nfs-address-instance_attributes">
            <nvpair id="nfs-address-instance_attributes-cidr_netmask" name="cidr_netmask" value="24"/>
            <nvpair id="nfs-address-instance_attributes-ip" name="ip" value="10.88.0.120"/>
          </instance_attributes>
          <operations>
            <op timeout="601s" name="monitor" interval="300s" id="nfs-address-monitor-interval-30s"/>
            <op timeout="601s" name="start" interval="0s" id="nfs-address-start-interval-0s"/>
            <op timeout="601s" name="stop" interval="0s" id="nfs-address-stop-interval-0s"/>
          </operations>
        </primitive>
      </group>
    </resources>
    <constraints>
      <rsc_colocation rsc="nfs-group" with-rsc="disk-clone" score="INFINITY" id="colocation-nfs-group-disk-clone-INFINITY" rsc-role="Started" with-rsc-role="Promoted"/>
      <rsc_order first="disk-clone" then="nfs-group" first-action="promote" then-action="start" id="order-disk-clone-nfs-group-mandatory"/>
      <rsc_location rsc="disk-clone" id="drbd-fence-by-handler-r0-disk-clone">
        <rule role="Master" score="-INFINITY" id="drbd-fence-by-handler-r0-rule-disk-clone">
          <expression attribute="#uname" operation="ne" value="node1" id="drbd-fence-by-handler-r0-expr-disk-clone"/>
        </rule>
      </rsc_location>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="rsc_defaults-meta_attributes">
        <nvpair id="rsc_defaults-meta_attributes-resource-stickiness" name="resource-stickiness" value="100"/>
        <nvpair id="rsc_defaults-meta_attributes-priority" name="priority" value="1"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="false" crmd="offline" join="down" expected="down" crm-debug-origin="join" member_since="0"/>
    <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="join" member_since="1798418823">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="power" class="stonith" type="fence_vms">
            <lrm_rsc_op id="power_last_0" operation_key="power_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="4:1:0:03b10650-c89e-46d5-8b19-0367a3e42d91" transition-magic="0:0;4:1:0:03b10650-c89e-46d5-8b19-0367a3e42d91" exit-reason="" on_node="node2" call-id="10" rc-code="0" op-status="0" interval="0" last-rc-change="1798419092" exec-time="173" queue-time="3" op-digest="d33b88759c5a41c159da3e652394b854"/>
            <lrm_rsc_op id="power_monitor_3600000" operation_key="power_monitor_3600000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="5:1:0:03b10650-c89e-46d5-8b19-0367a3e42d91" transition-magic="0:0;5:1:0:03b10650-c89e-46d5-8b19-0367a3e42d91" exit-reason="" on_node="node2" call-id="11" rc-code="0" op-status="0" interval="3600000" last-rc-change="1798419092" exec-time="181" queue-time="0" op-digest="8e83a4e31b55b7626f4c0a3262c94cbc"/>
          </lrm_resource>
          <lrm_resource id="disk" class="ocf" provider="linbit" type="drbd">
            <lrm_rsc_op id="disk_last_0" operation_key="disk_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="16:6:0:7bf54981-8acf-4025-a8d6-b525ef7abfb4" transition-magic="0:0;16:6:0:7bf54981-8acf-4025-a8d6-b525ef7abfb4" exit-reason="" on_node="node2" call-id="7" rc-code="0" op-status="0" interval="0" last-rc-change="1798418846" exec-time="43867" queue-time="17" op-digest="c0e018b73fdf522b6cdd355e125af15e" op-force-restart=" drbd_resource " op-restart-digest="c0e018b73fdf522b6cdd355e125af15e"/>
            <lrm_rsc_op id="disk_monitor_110000" operation_key="disk_monitor_110000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="17:6:0:7bf54981-8acf-4025-a8d6-b525ef7abfb4" transition-magic="0:0;17:6:0:7bf54981-8acf-4025-a8d6-b525ef7abfb4" exit-reason="" on_node="node2" call-id="9" rc-code="0" op-status="0" interval="110000" last-rc-change="1798418921" exec-time="10430" queue-time="12" op-digest="4200eddee4089f794097f97972284a99"/>
          </lrm_resource>
          <lrm_resource id="nfs-files" class="ocf" provider="heartbeat" type="Filesystem">
            <lrm_rsc_op id="nfs-files_last_0" operation_key="nfs-files_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="6:6:7:7bf54981-8acf-4025-a8d6-b525ef7abfb4" transition-magic="0:7;6:6:7:7bf54981-8acf-4025-a8d6-b525ef7abfb4" exit-reason="" on_node="node2" call-id="3" rc-code="7" op-status="0" interval="0" last-rc-change="1798418834" exec-time="9574" queue-time="325" op-digest="826b0ffe08f692d57904d8c9614a6169"/>
          </lrm_resource>
          <lrm_resource id="nfs" class="ocf" provider="heartbeat" type="nfsserver">
            <lrm_rsc_op id="nfs_last_0" operation_key="nfs_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="7:6:7:7bf54981-8acf-4025-a8d6-b525ef7abfb4" transition-magic="0:7;7:6:7:7bf54981-8acf-4025-a8d6-b525ef7abfb4" exit-reason="" on_node="node2" call-id="4" rc-code="7" op-status="0" interval="0" last-rc-change="1798418844" exec-time="19443" queue-time="32" op-digest="5364989653f16d9bb494575254d6cfe5"/>
          </lrm_resource>
          <lrm_resource id="nfs-export" class="ocf" provider="heartbeat" type="exportfs">
            <lrm_rsc_op id="nfs-export_last_0" operation_key="nfs-export_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="8:6:7:7bf54981-8acf-4025-a8d6-b525ef7abfb4" transition-magic="0:7;8:6:7:7bf54981-8acf-4025-a8d6-b525ef7abfb4" exit-reason="" on_node="node2" call-id="5" rc-code="7" op-status="0" interval="0" last-rc-change="1798418864" exec-time="3431" queue-time="97" op-digest="4af4329828e006a0557cfe1f7140260f"/>
          </lrm_resource>
          <lrm_resource id="nfs-address" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="nfs-address_last_0" operation_key="nfs-address_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="9:6:7:7bf54981-8acf-4025-a8d6-b525ef7abfb4" transition-magic="0:7;9:6:7:7bf54981-8acf-4025-a8d6-b525ef7abfb4" exit-reason="" on_node="node2" call-id="6" rc-code="7" op-status="0" interval="0" last-rc-change="1798418870" exec-time="11780" queue-time="210" op-digest="ae32836797aba38b0c6ee295a020f641"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-.feature-set" name="#feature-set" value="3.20.5"/>
          <nvpair id="status-2-master-disk" name="master-disk" value="1000"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
  </status>
</cib>
