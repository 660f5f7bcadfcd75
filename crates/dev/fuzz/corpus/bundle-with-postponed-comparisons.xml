<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="1" admin_epoch="0" have-quorum="1" dc-uuid="1" execution-date="1700000000">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="1" uname="node1" type="member"/>
    </nodes>
    <resources>
      <primitive id="fence1" class="stonith" type="fence_xvm"/>
      <bundle id="u1">
        <docker image="img:latest" replicas="3" promoted-max="1"/>
        <network control-port="3121"/>
        <primitive id="u1p" class="ocf" provider="pacemaker" type="Stateful"/>
      </bundle>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="x">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="u1-docker-1" type="docker" class="ocf" provider="heartbeat">
            <lrm_rsc_op id="u1-docker-1_monitor_60000" operation_key="u1-docker-1_monitor_60000" operation="monitor" crm-debug-origin="x" crm_feature_set="3.16.1" transition-key="51:1:0:b7a7d1a6-0000-4000-8000-000000000000" transition-magic="0:0;51:1:0:b7a7d1a6-0000-4000-8000-000000000000" exit-reason="" on_node="node1" call-id="51" rc-code="0" op-status="0" interval="60000" last-rc-change="1699990051" exec-time="10" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
          <lrm_resource id="u1-1" type="remote" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="u1-1_last_0" operation_key="u1-1_monitor_0" operation="monitor" crm-debug-origin="x" crm_feature_set="3.16.1" transition-key="52:1:7:b7a7d1a6-0000-4000-8000-000000000000" transition-magic="0:0;52:1:7:b7a7d1a6-0000-4000-8000-000000000000" exit-reason="" on_node="node1" call-id="52" rc-code="0" op-status="0" interval="0" last-rc-change="1699990052" exec-time="10" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="u1-2" type="remote" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="u1-2_last_0" operation_key="u1-2_start_0" operation="start" crm-debug-origin="x" crm_feature_set="3.16.1" transition-key="53:1:0:b7a7d1a6-0000-4000-8000-000000000000" transition-magic="0:0;53:1:0:b7a7d1a6-0000-4000-8000-000000000000" exit-reason="" on_node="node1" call-id="53" rc-code="0" op-status="0" interval="0" last-rc-change="1699990053" exec-time="10" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
