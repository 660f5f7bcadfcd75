<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="1" admin_epoch="0" have-quorum="1" dc-uuid="1" execution-date="1700000000">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="1" uname="node1" type="member">
        <instance_attributes id="b10">
          <nvpair id="n9" name="maintenance" value="true"/>
        </instance_attributes>
      </node>
      <node id="3" uname="node3" type="member"/>
    </nodes>
    <resources>
      <bundle id="u4">
        <podman image="img:latest" replicas="3" promoted-max="1"/>
      </bundle>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="x">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="u4-podman-0" type="podman" class="ocf" provider="heartbeat">
            <lrm_rsc_op id="u4-podman-0_monitor_60000" operation_key="u4-podman-0_monitor_60000" operation="monitor" crm-debug-origin="x" crm_feature_set="3.16.1" transition-key="57:1:0:b7a7d1a6-0000-4000-8000-000000000000" transition-magic="0:0;57:1:0:b7a7d1a6-0000-4000-8000-000000000000" exit-reason="" on_node="node1" call-id="57" rc-code="0" op-status="0" interval="60000" last-rc-change="1699990057" exec-time="10" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="3" uname="node3" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="x">
      <lrm id="3">
        <lrm_resources>
          <lrm_resource id="u4-podman-0" type="podman" class="ocf" provider="heartbeat">
            <lrm_rsc_op id="u4-podman-0_monitor_60000" operation_key="u4-podman-0_monitor_60000" operation="monitor" crm-debug-origin="x" crm_feature_set="3.16.1" transition-key="102:1:0:b7a7d1a6-0000-4000-8000-000000000000" transition-magic="0:0;102:1:0:b7a7d1a6-0000-4000-8000-000000000000" exit-reason="" on_node="node3" call-id="102" rc-code="0" op-status="0" interval="60000" last-rc-change="1699990102" exec-time="10" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
