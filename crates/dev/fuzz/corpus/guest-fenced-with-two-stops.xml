<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="1" admin_epoch="0" have-quorum="0" dc-uuid="1" execution-date="1700000000">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="1" uname="node1" type="member"/>
      <node id="2" uname="node2" type="member"/>
    </nodes>
    <resources>
      <bundle id="u0">
        <docker image="img:latest" replicas="2"/>
        <network ip-range-start="192.168.0.10"/>
        <primitive id="u0p" class="systemd" type="httpd"/>
      </bundle>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="x">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="u0-0" type="remote" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="u0-0_monitor_30000" operation_key="u0-0_monitor_30000" operation="monitor" crm-debug-origin="x" crm_feature_set="3.16.1" transition-key="50:1:0:b7a7d1a6-0000-4000-8000-000000000000" transition-magic="0:0;50:1:0:b7a7d1a6-0000-4000-8000-000000000000" exit-reason="" on_node="node1" call-id="50" rc-code="0" op-status="0" interval="30000" last-rc-change="1699990050" exec-time="10" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="x">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="fence1" type="fence_xvm" class="stonith">
            <lrm_rsc_op id="fence1_monitor_120000" operation_key="fence1_monitor_120000" operation="monitor" crm-debug-origin="x" crm_feature_set="3.16.1" transition-key="68:1:0:b7a7d1a6-0000-4000-8000-000000000000" transition-magic="0:0;68:1:0:b7a7d1a6-0000-4000-8000-000000000000" exit-reason="" on_node="node2" call-id="68" rc-code="0" op-status="0" interval="120000" last-rc-change="1699990068" exec-time="10" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
          <lrm_resource id="u0-0" type="remote" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="u0-0_monitor_30000" operation_key="u0-0_monitor_30000" operation="monitor" crm-debug-origin="x" crm_feature_set="3.16.1" transition-key="71:1:0:b7a7d1a6-0000-4000-8000-000000000000" transition-magic="0:0;71:1:0:b7a7d1a6-0000-4000-8000-000000000000" exit-reason="" on_node="node2" call-id="71" rc-code="0" op-status="0" interval="30000" last-rc-change="1699990071" exec-time="10" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state remote_node="true" id="u0-0" uname="u0-0" in_ccm="true" crm-debug-origin="x" node_fenced="0">
      <lrm id="u0-0">
        <lrm_resources>
          <lrm_resource id="u0p" type="httpd" class="systemd">
            <lrm_rsc_op id="u0p_monitor_10000" operation_key="u0p_monitor_10000" operation="monitor" crm-debug-origin="x" crm_feature_set="3.16.1" transition-key="91:1:0:b7a7d1a6-0000-4000-8000-000000000000" transition-magic="0:0;91:1:0:b7a7d1a6-0000-4000-8000-000000000000" exit-reason="" on_node="u0-0" call-id="91" rc-code="0" op-status="0" interval="10000" last-rc-change="1699990091" exec-time="10" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
