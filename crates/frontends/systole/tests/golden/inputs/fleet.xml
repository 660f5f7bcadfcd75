<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="20" num_updates="114" admin_epoch="0" cib-last-written="Sat Nov 21 09:58:11 2026" update-origin="alpha" update-client="cibadmin" update-user="root" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="false"/>
        <nvpair id="cib-bootstrap-options-infrastructure" name="cluster-infrastructure" value="corosync"/>
        <nvpair id="cib-bootstrap-options-version" name="dc-version" value="2.1.5-own"/>
        <nvpair id="cib-bootstrap-options-name" name="cluster-name" value="fleet"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="alpha"/>
      <node id="2" uname="beta"/>
      <node id="far" uname="far" type="remote">
        <instance_attributes id="nodes-far">
          <nvpair id="nodes-far-site" name="site" value="south"/>
        </instance_attributes>
      </node>
    </nodes>
    <resources>
      <primitive id="far" class="ocf" provider="pacemaker" type="remote">
        <instance_attributes id="far-instance_attributes">
          <nvpair id="far-server" name="server" value="192.0.2.30"/>
        </instance_attributes>
        <operations>
          <op id="far-monitor" name="monitor" interval="30s"/>
        </operations>
      </primitive>
      <primitive id="away" class="ocf" provider="pacemaker" type="remote">
        <meta_attributes id="away-meta">
          <nvpair id="away-role" name="target-role" value="Stopped"/>
        </meta_attributes>
      </primitive>
      <primitive id="machine" class="ocf" provider="heartbeat" type="VirtualDomain">
        <instance_attributes id="machine-instance_attributes">
          <nvpair id="machine-config" name="config" value="/etc/machine.xml"/>
        </instance_attributes>
        <meta_attributes id="machine-meta">
          <nvpair id="machine-remote-node" name="remote-node" value="guest"/>
        </meta_attributes>
      </primitive>
      <bundle id="shop">
        <docker image="shop:newest" replicas="3" promoted-max="1"/>
        <network ip-range-start="192.0.2.50" control-port="3121">
          <port-mapping id="shop-port" port="80"/>
        </network>
        <storage>
          <storage-mapping id="shop-storage" source-dir="/srv/shop" target-dir="/data" options="rw"/>
        </storage>
        <primitive id="till" class="ocf" provider="pacemaker" type="Stateful">
          <operations>
            <op id="till-monitor-p" name="monitor" interval="10s" role="Promoted"/>
            <op id="till-monitor-u" name="monitor" interval="11s" role="Unpromoted"/>
          </operations>
        </primitive>
      </bundle>
      <bundle id="cache">
        <podman image="cache:1" replicas="2"/>
        <network ip-range-start="192.0.2.70"/>
      </bundle>
      <bundle id="idle">
        <meta_attributes id="idle-meta">
          <nvpair id="idle-role" name="target-role" value="Stopped"/>
        </meta_attributes>
        <docker image="idle:1"/>
        <network control-port="3130"/>
        <primitive id="idle-app" class="ocf" provider="pacemaker" type="Dummy"/>
      </bundle>
      <primitive id="far-app" class="ocf" provider="pacemaker" type="Dummy"/>
      <primitive id="guest-app" class="ocf" provider="pacemaker" type="Dummy"/>
      <clone id="agent-clone">
        <primitive id="agent" class="ocf" provider="pacemaker" type="Dummy"/>
      </clone>
    </resources>
    <constraints>
      <rsc_location id="far-app-far" rsc="far-app" node="far" score="INFINITY"/>
      <rsc_location id="guest-app-guest" rsc="guest-app" node="guest" score="INFINITY"/>
      <rsc_location id="cli-ban-machine-on-beta" rsc="machine" role="Started" node="beta" score="-INFINITY"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="alpha" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="own">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="far" class="ocf" provider="pacemaker" type="remote">
            <lrm_rsc_op id="far_last_0" operation_key="far_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="d75ffdf9bece9d7cc2d13263a82ac9bd"/>
            <lrm_rsc_op id="far_monitor_30000" operation_key="far_monitor_30000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="3" rc-code="0" op-status="0" interval="30000" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="73230bd75d04fe150f3e220b70a36771"/>
          </lrm_resource>
          <lrm_resource id="away" class="ocf" provider="pacemaker" type="remote">
            <lrm_rsc_op id="away_last_0" operation_key="away_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="machine" class="ocf" provider="heartbeat" type="VirtualDomain">
            <lrm_rsc_op id="machine_last_0" operation_key="machine_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="c6af98a01f7fa9d6c73a53adc523aec7"/>
          </lrm_resource>
          <lrm_resource id="shop-ip-192.0.2.50" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="shop-ip-192.0.2.50_last_0" operation_key="shop-ip-192.0.2.50_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="d4a2ffc810457e281119cbc94b5a600f"/>
          </lrm_resource>
          <lrm_resource id="shop-docker-0" class="ocf" provider="heartbeat" type="docker">
            <lrm_rsc_op id="shop-docker-0_last_0" operation_key="shop-docker-0_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="906e1f7092c9c94acfc3565ada3a34ec"/>
          </lrm_resource>
          <lrm_resource id="shop-ip-192.0.2.51" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="shop-ip-192.0.2.51_last_0" operation_key="shop-ip-192.0.2.51_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="42fb459a907db728016fd6dd6b889920"/>
            <lrm_rsc_op id="shop-ip-192.0.2.51_monitor_60000" operation_key="shop-ip-192.0.2.51_monitor_60000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="3" rc-code="0" op-status="0" interval="60000" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="db45f7d7778127253897db44ea387cd6"/>
          </lrm_resource>
          <lrm_resource id="shop-docker-1" class="ocf" provider="heartbeat" type="docker">
            <lrm_rsc_op id="shop-docker-1_last_0" operation_key="shop-docker-1_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="46cdc9ab0998b71c16fdc5e74707104b"/>
            <lrm_rsc_op id="shop-docker-1_monitor_60000" operation_key="shop-docker-1_monitor_60000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="3" rc-code="0" op-status="0" interval="60000" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="33001aacc70ce1f88603488b0cc3ce84"/>
          </lrm_resource>
          <lrm_resource id="shop-ip-192.0.2.52" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="shop-ip-192.0.2.52_last_0" operation_key="shop-ip-192.0.2.52_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="4ed7efc4a55eff246f43ae454cf6c9b9"/>
          </lrm_resource>
          <lrm_resource id="shop-docker-2" class="ocf" provider="heartbeat" type="docker">
            <lrm_rsc_op id="shop-docker-2_last_0" operation_key="shop-docker-2_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="5ecfe7ae6d8784402b19ac8261e6ff17"/>
          </lrm_resource>
          <lrm_resource id="cache-ip-192.0.2.70" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="cache-ip-192.0.2.70_last_0" operation_key="cache-ip-192.0.2.70_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="2a5b54f4caf6bf3eee2e9cef869ef705"/>
          </lrm_resource>
          <lrm_resource id="cache-podman-0" class="ocf" provider="heartbeat" type="podman">
            <lrm_rsc_op id="cache-podman-0_last_0" operation_key="cache-podman-0_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="5eaf5bb8946176c80e229f0d91650b9b"/>
          </lrm_resource>
          <lrm_resource id="cache-ip-192.0.2.71" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="cache-ip-192.0.2.71_last_0" operation_key="cache-ip-192.0.2.71_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="6c36300d1306040ecce051d7ad91b29e"/>
          </lrm_resource>
          <lrm_resource id="cache-podman-1" class="ocf" provider="heartbeat" type="podman">
            <lrm_rsc_op id="cache-podman-1_last_0" operation_key="cache-podman-1_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="10c14ee8f8c0eb87bb1f3f6c50091af8"/>
          </lrm_resource>
          <lrm_resource id="idle-docker-0" class="ocf" provider="heartbeat" type="docker">
            <lrm_rsc_op id="idle-docker-0_last_0" operation_key="idle-docker-0_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="e804ad4bc0022bc623d6fa667f1dd867"/>
          </lrm_resource>
          <lrm_resource id="far-app" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="far-app_last_0" operation_key="far-app_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="guest-app" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="guest-app_last_0" operation_key="guest-app_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="agent" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="agent_last_0" operation_key="agent_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="guest" class="ocf" provider="pacemaker" type="remote">
            <lrm_rsc_op id="guest_last_0" operation_key="guest_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="guest_monitor_30000" operation_key="guest_monitor_30000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="3" rc-code="0" op-status="0" interval="30000" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="02a5bcf940fc8d3239701acb11438d6a"/>
          </lrm_resource>
          <lrm_resource id="shop-0" class="ocf" provider="pacemaker" type="remote">
            <lrm_rsc_op id="shop-0_last_0" operation_key="shop-0_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="ffb13eb418918bb5b1e0684fb72dad9f"/>
          </lrm_resource>
          <lrm_resource id="shop-1" class="ocf" provider="pacemaker" type="remote">
            <lrm_rsc_op id="shop-1_last_0" operation_key="shop-1_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="b5f328b1559070bdbbc0e8e7f5fdf970"/>
            <lrm_rsc_op id="shop-1_monitor_30000" operation_key="shop-1_monitor_30000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="3" rc-code="0" op-status="0" interval="30000" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="0ad4bb3e4ab83fe3551995fab2ece7f3"/>
          </lrm_resource>
          <lrm_resource id="shop-2" class="ocf" provider="pacemaker" type="remote">
            <lrm_rsc_op id="shop-2_last_0" operation_key="shop-2_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="3d26c2bf7e286010df52f3c73ec18b34"/>
            <lrm_rsc_op id="shop-2_monitor_30000" operation_key="shop-2_monitor_30000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="3" rc-code="0" op-status="0" interval="30000" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f3b6eb8935ae167fc548efcd25f6cca6"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="beta" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="own">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="far" class="ocf" provider="pacemaker" type="remote">
            <lrm_rsc_op id="far_last_0" operation_key="far_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="d75ffdf9bece9d7cc2d13263a82ac9bd"/>
          </lrm_resource>
          <lrm_resource id="away" class="ocf" provider="pacemaker" type="remote">
            <lrm_rsc_op id="away_last_0" operation_key="away_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="machine" class="ocf" provider="heartbeat" type="VirtualDomain">
            <lrm_rsc_op id="machine_last_0" operation_key="machine_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="c6af98a01f7fa9d6c73a53adc523aec7"/>
          </lrm_resource>
          <lrm_resource id="shop-ip-192.0.2.50" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="shop-ip-192.0.2.50_last_0" operation_key="shop-ip-192.0.2.50_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="d4a2ffc810457e281119cbc94b5a600f"/>
            <lrm_rsc_op id="shop-ip-192.0.2.50_monitor_60000" operation_key="shop-ip-192.0.2.50_monitor_60000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="3" rc-code="0" op-status="0" interval="60000" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="e66d9a6adebc84829bf6002bad8c27f5"/>
          </lrm_resource>
          <lrm_resource id="shop-docker-0" class="ocf" provider="heartbeat" type="docker">
            <lrm_rsc_op id="shop-docker-0_last_0" operation_key="shop-docker-0_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="906e1f7092c9c94acfc3565ada3a34ec"/>
            <lrm_rsc_op id="shop-docker-0_monitor_60000" operation_key="shop-docker-0_monitor_60000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="3" rc-code="0" op-status="0" interval="60000" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="03e5a42d5b931fa0b5554f2329673ff9"/>
          </lrm_resource>
          <lrm_resource id="shop-ip-192.0.2.51" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="shop-ip-192.0.2.51_last_0" operation_key="shop-ip-192.0.2.51_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="42fb459a907db728016fd6dd6b889920"/>
          </lrm_resource>
          <lrm_resource id="shop-docker-1" class="ocf" provider="heartbeat" type="docker">
            <lrm_rsc_op id="shop-docker-1_last_0" operation_key="shop-docker-1_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="46cdc9ab0998b71c16fdc5e74707104b"/>
          </lrm_resource>
          <lrm_resource id="shop-ip-192.0.2.52" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="shop-ip-192.0.2.52_last_0" operation_key="shop-ip-192.0.2.52_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="4ed7efc4a55eff246f43ae454cf6c9b9"/>
          </lrm_resource>
          <lrm_resource id="shop-docker-2" class="ocf" provider="heartbeat" type="docker">
            <lrm_rsc_op id="shop-docker-2_last_0" operation_key="shop-docker-2_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="5ecfe7ae6d8784402b19ac8261e6ff17"/>
          </lrm_resource>
          <lrm_resource id="cache-ip-192.0.2.70" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="cache-ip-192.0.2.70_last_0" operation_key="cache-ip-192.0.2.70_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="2a5b54f4caf6bf3eee2e9cef869ef705"/>
          </lrm_resource>
          <lrm_resource id="cache-podman-0" class="ocf" provider="heartbeat" type="podman">
            <lrm_rsc_op id="cache-podman-0_last_0" operation_key="cache-podman-0_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="5eaf5bb8946176c80e229f0d91650b9b"/>
          </lrm_resource>
          <lrm_resource id="cache-ip-192.0.2.71" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="cache-ip-192.0.2.71_last_0" operation_key="cache-ip-192.0.2.71_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="6c36300d1306040ecce051d7ad91b29e"/>
          </lrm_resource>
          <lrm_resource id="cache-podman-1" class="ocf" provider="heartbeat" type="podman">
            <lrm_rsc_op id="cache-podman-1_last_0" operation_key="cache-podman-1_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="10c14ee8f8c0eb87bb1f3f6c50091af8"/>
          </lrm_resource>
          <lrm_resource id="idle-docker-0" class="ocf" provider="heartbeat" type="docker">
            <lrm_rsc_op id="idle-docker-0_last_0" operation_key="idle-docker-0_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="e804ad4bc0022bc623d6fa667f1dd867"/>
          </lrm_resource>
          <lrm_resource id="far-app" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="far-app_last_0" operation_key="far-app_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="guest-app" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="guest-app_last_0" operation_key="guest-app_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="agent" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="agent_last_0" operation_key="agent_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="guest" class="ocf" provider="pacemaker" type="remote">
            <lrm_rsc_op id="guest_last_0" operation_key="guest_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="shop-0" class="ocf" provider="pacemaker" type="remote">
            <lrm_rsc_op id="shop-0_last_0" operation_key="shop-0_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="ffb13eb418918bb5b1e0684fb72dad9f"/>
            <lrm_rsc_op id="shop-0_monitor_30000" operation_key="shop-0_monitor_30000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="3" rc-code="0" op-status="0" interval="30000" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="ead8798a9cfc256c1d192338083dff50"/>
          </lrm_resource>
          <lrm_resource id="shop-1" class="ocf" provider="pacemaker" type="remote">
            <lrm_rsc_op id="shop-1_last_0" operation_key="shop-1_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="b5f328b1559070bdbbc0e8e7f5fdf970"/>
          </lrm_resource>
          <lrm_resource id="shop-2" class="ocf" provider="pacemaker" type="remote">
            <lrm_rsc_op id="shop-2_last_0" operation_key="shop-2_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="3d26c2bf7e286010df52f3c73ec18b34"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="far" uname="far">
      <lrm id="far">
        <lrm_resources>
          <lrm_resource id="machine" class="ocf" provider="heartbeat" type="VirtualDomain">
            <lrm_rsc_op id="machine_last_0" operation_key="machine_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="c6af98a01f7fa9d6c73a53adc523aec7"/>
          </lrm_resource>
          <lrm_resource id="shop-ip-192.0.2.50" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="shop-ip-192.0.2.50_last_0" operation_key="shop-ip-192.0.2.50_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="d4a2ffc810457e281119cbc94b5a600f"/>
          </lrm_resource>
          <lrm_resource id="shop-docker-0" class="ocf" provider="heartbeat" type="docker">
            <lrm_rsc_op id="shop-docker-0_last_0" operation_key="shop-docker-0_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="906e1f7092c9c94acfc3565ada3a34ec"/>
          </lrm_resource>
          <lrm_resource id="shop-ip-192.0.2.51" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="shop-ip-192.0.2.51_last_0" operation_key="shop-ip-192.0.2.51_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="42fb459a907db728016fd6dd6b889920"/>
          </lrm_resource>
          <lrm_resource id="shop-docker-1" class="ocf" provider="heartbeat" type="docker">
            <lrm_rsc_op id="shop-docker-1_last_0" operation_key="shop-docker-1_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="46cdc9ab0998b71c16fdc5e74707104b"/>
          </lrm_resource>
          <lrm_resource id="shop-ip-192.0.2.52" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="shop-ip-192.0.2.52_last_0" operation_key="shop-ip-192.0.2.52_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="4ed7efc4a55eff246f43ae454cf6c9b9"/>
            <lrm_rsc_op id="shop-ip-192.0.2.52_monitor_60000" operation_key="shop-ip-192.0.2.52_monitor_60000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="3" rc-code="0" op-status="0" interval="60000" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f1d2c484a26b53908a31de6873aabc7a"/>
          </lrm_resource>
          <lrm_resource id="shop-docker-2" class="ocf" provider="heartbeat" type="docker">
            <lrm_rsc_op id="shop-docker-2_last_0" operation_key="shop-docker-2_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="5ecfe7ae6d8784402b19ac8261e6ff17"/>
            <lrm_rsc_op id="shop-docker-2_monitor_60000" operation_key="shop-docker-2_monitor_60000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="3" rc-code="0" op-status="0" interval="60000" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="96d7f99698be8eeec5383295668c512d"/>
          </lrm_resource>
          <lrm_resource id="cache-ip-192.0.2.70" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="cache-ip-192.0.2.70_last_0" operation_key="cache-ip-192.0.2.70_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="2a5b54f4caf6bf3eee2e9cef869ef705"/>
          </lrm_resource>
          <lrm_resource id="cache-podman-0" class="ocf" provider="heartbeat" type="podman">
            <lrm_rsc_op id="cache-podman-0_last_0" operation_key="cache-podman-0_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="5eaf5bb8946176c80e229f0d91650b9b"/>
          </lrm_resource>
          <lrm_resource id="cache-ip-192.0.2.71" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="cache-ip-192.0.2.71_last_0" operation_key="cache-ip-192.0.2.71_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="6c36300d1306040ecce051d7ad91b29e"/>
            <lrm_rsc_op id="cache-ip-192.0.2.71_monitor_60000" operation_key="cache-ip-192.0.2.71_monitor_60000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="3" rc-code="0" op-status="0" interval="60000" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="fe05d530fac70bd60ba02f9776aabbf8"/>
          </lrm_resource>
          <lrm_resource id="cache-podman-1" class="ocf" provider="heartbeat" type="podman">
            <lrm_rsc_op id="cache-podman-1_last_0" operation_key="cache-podman-1_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="10c14ee8f8c0eb87bb1f3f6c50091af8"/>
            <lrm_rsc_op id="cache-podman-1_monitor_60000" operation_key="cache-podman-1_monitor_60000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="3" rc-code="0" op-status="0" interval="60000" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="eb936ea701016eb2393a0627d9f658a0"/>
          </lrm_resource>
          <lrm_resource id="idle-docker-0" class="ocf" provider="heartbeat" type="docker">
            <lrm_rsc_op id="idle-docker-0_last_0" operation_key="idle-docker-0_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="e804ad4bc0022bc623d6fa667f1dd867"/>
          </lrm_resource>
          <lrm_resource id="far-app" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="far-app_last_0" operation_key="far-app_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="guest-app" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="guest-app_last_0" operation_key="guest-app_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="agent" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="agent_last_0" operation_key="agent_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="guest" uname="guest">
      <lrm id="guest">
        <lrm_resources>
          <lrm_resource id="cache-ip-192.0.2.70" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="cache-ip-192.0.2.70_last_0" operation_key="cache-ip-192.0.2.70_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;1:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="2a5b54f4caf6bf3eee2e9cef869ef705"/>
            <lrm_rsc_op id="cache-ip-192.0.2.70_monitor_60000" operation_key="cache-ip-192.0.2.70_monitor_60000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="2" rc-code="0" op-status="0" interval="60000" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="10d254f673aea3cdf499b944f5c167c3"/>
          </lrm_resource>
          <lrm_resource id="cache-podman-0" class="ocf" provider="heartbeat" type="podman">
            <lrm_rsc_op id="cache-podman-0_last_0" operation_key="cache-podman-0_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;1:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="5eaf5bb8946176c80e229f0d91650b9b"/>
            <lrm_rsc_op id="cache-podman-0_monitor_60000" operation_key="cache-podman-0_monitor_60000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="2" rc-code="0" op-status="0" interval="60000" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="e3c0842ab4acd38889c0bd9fa8ca11c2"/>
          </lrm_resource>
          <lrm_resource id="guest-app" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="guest-app_last_0" operation_key="guest-app_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;1:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="agent" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="agent_last_0" operation_key="agent_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;1:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="shop-ip-192.0.2.50" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="shop-ip-192.0.2.50_last_0" operation_key="shop-ip-192.0.2.50_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="d4a2ffc810457e281119cbc94b5a600f"/>
          </lrm_resource>
          <lrm_resource id="shop-ip-192.0.2.51" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="shop-ip-192.0.2.51_last_0" operation_key="shop-ip-192.0.2.51_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="42fb459a907db728016fd6dd6b889920"/>
          </lrm_resource>
          <lrm_resource id="shop-ip-192.0.2.52" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="shop-ip-192.0.2.52_last_0" operation_key="shop-ip-192.0.2.52_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="4ed7efc4a55eff246f43ae454cf6c9b9"/>
          </lrm_resource>
          <lrm_resource id="cache-ip-192.0.2.71" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="cache-ip-192.0.2.71_last_0" operation_key="cache-ip-192.0.2.71_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="6c36300d1306040ecce051d7ad91b29e"/>
          </lrm_resource>
          <lrm_resource id="cache-podman-1" class="ocf" provider="heartbeat" type="podman">
            <lrm_rsc_op id="cache-podman-1_last_0" operation_key="cache-podman-1_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="10c14ee8f8c0eb87bb1f3f6c50091af8"/>
          </lrm_resource>
          <lrm_resource id="far-app" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="far-app_last_0" operation_key="far-app_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:7;1:-1:7:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="shop-0" uname="shop-0">
      <transient_attributes id="shop-0">
        <instance_attributes id="status-shop-0">
          <nvpair id="status-shop-0-master-till" name="master-till" value="10"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="shop-0">
        <lrm_resources>
          <lrm_resource id="till" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="till_last_0" operation_key="till_promote_0" operation="promote" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="4:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;4:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="till_monitor_11000" operation_key="till_monitor_11000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="2" rc-code="0" op-status="0" interval="11000" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
            <lrm_rsc_op id="till_cancel_11000" operation_key="till_cancel_11000" operation="cancel" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;3:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="3" rc-code="0" op-status="0" interval="11000" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
            <lrm_rsc_op id="till_monitor_10000" operation_key="till_monitor_10000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="5:-1:8:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:8;5:-1:8:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="5" rc-code="8" op-status="0" interval="10000" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="shop-1" uname="shop-1">
      <lrm id="shop-1">
        <lrm_resources>
          <lrm_resource id="till" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="till_last_0" operation_key="till_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;1:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="till_monitor_11000" operation_key="till_monitor_11000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="2" rc-code="0" op-status="0" interval="11000" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="shop-2" uname="shop-2">
      <lrm id="shop-2">
        <lrm_resources>
          <lrm_resource id="till" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="till_last_0" operation_key="till_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="1:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;1:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="till_monitor_11000" operation_key="till_monitor_11000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.16.1" transition-key="2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" transition-magic="0:0;2:-1:0:5e5e5e5e-0000-4000-8000-000000000001" exit-reason="" call-id="2" rc-code="0" op-status="0" interval="11000" last-rc-change="1795716384" exec-time="0" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
