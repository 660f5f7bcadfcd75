<cib crm_feature_set="3.20.5" validate-with="pacemaker-4.0" admin_epoch="0" epoch="6" num_updates="41" have-quorum="1" dc-uuid="2" cib-last-written="Sun Dec 27 21:40:20 2026" update-origin="node1" update-client="pcs" update-user="root">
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
    </constraints>
    <rsc_defaults>
      <meta_attributes id="rsc_defaults-meta_attributes">
        <nvpair id="rsc_defaults-meta_attributes-resource-stickiness" name="resource-stickiness" value="100"/>
        <nvpair id="rsc_defaults-meta_attributes-priority" name="priority" value="1"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="join" member_since="1798407552">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="power" class="stonith" type="fence_vms">
            <lrm_rsc_op id="power_last_0" operation_key="power_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="3:5:0:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" transition-magic="0:0;3:5:0:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" exit-reason="" on_node="node1" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1798407602" exec-time="611" queue-time="137" op-digest="d33b88759c5a41c159da3e652394b854"/>
            <lrm_rsc_op id="power_monitor_3600000" operation_key="power_monitor_3600000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="4:5:0:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" transition-magic="0:0;4:5:0:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" exit-reason="" on_node="node1" call-id="3" rc-code="0" op-status="0" interval="3600000" last-rc-change="1798407604" exec-time="317" queue-time="1" op-digest="8e83a4e31b55b7626f4c0a3262c94cbc"/>
          </lrm_resource>
          <lrm_resource id="disk" class="ocf" provider="linbit" type="drbd">
            <lrm_rsc_op id="disk_last_0" operation_key="disk_promote_0" operation="promote" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="6:9:0:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" transition-magic="0:0;6:9:0:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" exit-reason="" on_node="node1" call-id="12" rc-code="0" op-status="0" interval="0" last-rc-change="1798407712" exec-time="8059" queue-time="23" op-digest="c0e018b73fdf522b6cdd355e125af15e" op-force-restart=" drbd_resource " op-restart-digest="c0e018b73fdf522b6cdd355e125af15e"/>
            <lrm_rsc_op id="disk_monitor_90000" operation_key="disk_monitor_90000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="8:11:8:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" transition-magic="0:8;8:11:8:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" exit-reason="" on_node="node1" call-id="14" rc-code="8" op-status="0" interval="90000" last-rc-change="1798407735" exec-time="7172" queue-time="124" op-digest="4200eddee4089f794097f97972284a99"/>
          </lrm_resource>
          <lrm_resource id="nfs-files" class="ocf" provider="heartbeat" type="Filesystem">
            <lrm_rsc_op id="nfs-files_last_0" operation_key="nfs-files_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="36:11:0:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" transition-magic="0:0;36:11:0:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" exit-reason="" on_node="node1" call-id="15" rc-code="0" op-status="0" interval="0" last-rc-change="1798407735" exec-time="8398" queue-time="9" op-digest="826b0ffe08f692d57904d8c9614a6169"/>
            <lrm_rsc_op id="nfs-files_monitor_300000" operation_key="nfs-files_monitor_300000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="37:11:0:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" transition-magic="0:0;37:11:0:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" exit-reason="" on_node="node1" call-id="16" rc-code="0" op-status="0" interval="300000" last-rc-change="1798407744" exec-time="3703" queue-time="25" op-digest="ca723eb52a155fa98ea88d2c3e367932"/>
          </lrm_resource>
          <lrm_resource id="nfs" class="ocf" provider="heartbeat" type="nfsserver">
            <lrm_rsc_op id="nfs_last_0" operation_key="nfs_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="38:11:0:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" transition-magic="0:0;38:11:0:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" exit-reason="" on_node="node1" call-id="17" rc-code="0" op-status="0" interval="0" last-rc-change="1798407744" exec-time="32462" queue-time="0" op-digest="5364989653f16d9bb494575254d6cfe5"/>
            <lrm_rsc_op id="nfs_monitor_300000" operation_key="nfs_monitor_300000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="39:11:0:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" transition-magic="0:0;39:11:0:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" exit-reason="" on_node="node1" call-id="19" rc-code="0" op-status="0" interval="300000" last-rc-change="1798407777" exec-time="4715" queue-time="82" op-digest="031946707138c197a615878228034b23"/>
          </lrm_resource>
          <lrm_resource id="nfs-export" class="ocf" provider="heartbeat" type="exportfs">
            <lrm_rsc_op id="nfs-export_last_0" operation_key="nfs-export_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="40:11:0:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" transition-magic="0:0;40:11:0:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" exit-reason="" on_node="node1" call-id="18" rc-code="0" op-status="0" interval="0" last-rc-change="1798407777" exec-time="2942" queue-time="18" op-digest="4af4329828e006a0557cfe1f7140260f"/>
            <lrm_rsc_op id="nfs-export_monitor_300000" operation_key="nfs-export_monitor_300000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="41:11:0:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" transition-magic="0:0;41:11:0:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" exit-reason="" on_node="node1" call-id="20" rc-code="0" op-status="0" interval="300000" last-rc-change="1798407782" exec-time="1323" queue-time="1" op-digest="5122ba2bf54c17b470a241221a908098"/>
          </lrm_resource>
          <lrm_resource id="nfs-address" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="nfs-address_last_0" operation_key="nfs-address_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="42:11:0:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" transition-magic="0:0;42:11:0:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" exit-reason="" on_node="node1" call-id="21" rc-code="0" op-status="0" interval="0" last-rc-change="1798407780" exec-time="3699" queue-time="1" op-digest="ae32836797aba38b0c6ee295a020f641"/>
            <lrm_rsc_op id="nfs-address_monitor_300000" operation_key="nfs-address_monitor_300000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="43:11:0:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" transition-magic="0:0;43:11:0:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" exit-reason="" on_node="node1" call-id="22" rc-code="0" op-status="0" interval="300000" last-rc-change="1798407784" exec-time="1682" queue-time="9" op-digest="4c5c63b1a15276f074936b96ac820a29"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-.feature-set" name="#feature-set" value="3.20.5"/>
          <nvpair id="status-1-master-disk" name="master-disk" value="10000"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
    <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="join" member_since="1798407552">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="power" class="stonith" type="fence_vms">
            <lrm_rsc_op id="power_last_0" operation_key="power_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="2:5:7:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" transition-magic="0:7;2:5:7:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" exit-reason="" on_node="node2" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798407596" exec-time="0" queue-time="0" op-digest="d33b88759c5a41c159da3e652394b854"/>
          </lrm_resource>
          <lrm_resource id="disk" class="ocf" provider="linbit" type="drbd">
            <lrm_rsc_op id="disk_last_0" operation_key="disk_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="14:6:0:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" transition-magic="0:0;14:6:0:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" exit-reason="" on_node="node2" call-id="7" rc-code="0" op-status="0" interval="0" last-rc-change="1798407641" exec-time="39533" queue-time="0" op-digest="c0e018b73fdf522b6cdd355e125af15e" op-force-restart=" drbd_resource " op-restart-digest="c0e018b73fdf522b6cdd355e125af15e"/>
            <lrm_rsc_op id="disk_monitor_110000" operation_key="disk_monitor_110000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="11:11:0:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" transition-magic="0:0;11:11:0:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" exit-reason="" on_node="node2" call-id="11" rc-code="0" op-status="0" interval="110000" last-rc-change="1798407735" exec-time="3137" queue-time="1" op-digest="4200eddee4089f794097f97972284a99"/>
          </lrm_resource>
          <lrm_resource id="nfs-files" class="ocf" provider="heartbeat" type="Filesystem">
            <lrm_rsc_op id="nfs-files_last_0" operation_key="nfs-files_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="8:6:7:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" transition-magic="0:7;8:6:7:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" exit-reason="" on_node="node2" call-id="3" rc-code="7" op-status="0" interval="0" last-rc-change="1798407624" exec-time="13766" queue-time="1191" op-digest="826b0ffe08f692d57904d8c9614a6169"/>
          </lrm_resource>
          <lrm_resource id="nfs" class="ocf" provider="heartbeat" type="nfsserver">
            <lrm_rsc_op id="nfs_last_0" operation_key="nfs_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="9:6:7:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" transition-magic="0:7;9:6:7:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" exit-reason="" on_node="node2" call-id="4" rc-code="7" op-status="0" interval="0" last-rc-change="1798407639" exec-time="8656" queue-time="59" op-digest="5364989653f16d9bb494575254d6cfe5"/>
          </lrm_resource>
          <lrm_resource id="nfs-export" class="ocf" provider="heartbeat" type="exportfs">
            <lrm_rsc_op id="nfs-export_last_0" operation_key="nfs-export_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="10:6:7:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" transition-magic="0:7;10:6:7:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" exit-reason="" on_node="node2" call-id="5" rc-code="7" op-status="0" interval="0" last-rc-change="1798407648" exec-time="11892" queue-time="29" op-digest="4af4329828e006a0557cfe1f7140260f"/>
          </lrm_resource>
          <lrm_resource id="nfs-address" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="nfs-address_last_0" operation_key="nfs-address_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="11:6:7:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" transition-magic="0:7;11:6:7:3cc99bcd-73ec-4c85-be4e-e38c9b888f4c" exit-reason="" on_node="node2" call-id="6" rc-code="7" op-status="0" interval="0" last-rc-change="1798407662" exec-time="11471" queue-time="376" op-digest="ae32836797aba38b0c6ee295a020f641"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-.feature-set" name="#feature-set" value="3.20.5"/>
          <nvpair id="status-2-master-disk" name="master-disk" value="10000"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
  </status>
</cib>
