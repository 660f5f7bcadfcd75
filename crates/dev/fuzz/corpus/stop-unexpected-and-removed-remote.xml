<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="1" admin_epoch="0" have-quorum="1" dc-uuid="1" execution-date="1700000000">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="1" uname="node1"/>
      <node id="2" uname="node2"/>
      <node id="4" uname="node4" type="member"/>
    </nodes>
    <resources>
      <bundle id="u0">
        <meta_attributes id="b23">
          <nvpair id="n20" name="multiple-active" value="stop_unexpected"/>
        </meta_attributes>
        <docker image="img:latest" replicas="3" promoted-max="1"/>
        <network ip-range-start="192.168.0.10"/>
        <primitive id="u0p" class="ocf" provider="pacemaker" type="Stateful"/>
      </bundle>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="x">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="u0-1" type="remote" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="u0-1_monitor_30000" operation_key="u0-1_monitor_30000" operation="monitor" crm-debug-origin="x" crm_feature_set="3.16.1" transition-key="62:1:0:b7a7d1a6-0000-4000-8000-000000000000" transition-magic="0:0;62:1:0:b7a7d1a6-0000-4000-8000-000000000000" exit-reason="" on_node="node1" call-id="62" rc-code="0" op-status="0" interval="30000" last-rc-change="1699990062" exec-time="10" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="x">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="u0-docker-1" type="docker" class="ocf" provider="heartbeat">
            <lrm_rsc_op id="u0-docker-1_last_0" operation_key="u0-docker-1_monitor_0" operation="monitor" crm-debug-origin="x" crm_feature_set="3.16.1" transition-key="81:1:7:b7a7d1a6-0000-4000-8000-000000000000" transition-magic="0:7;81:1:7:b7a7d1a6-0000-4000-8000-000000000000" exit-reason="" on_node="node2" call-id="81" rc-code="7" op-status="0" interval="0" last-rc-change="1699990081" exec-time="10" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="4" uname="node4" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="x">
      <lrm id="4">
        <lrm_resources>
          <lrm_resource id="remote1" type="remote" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="remote1_last_failure_0" operation_key="remote1_monitor_10000" operation="monitor" crm-debug-origin="x" crm_feature_set="3.16.1" transition-key="126:1:0:b7a7d1a6-0000-4000-8000-000000000000" transition-magic="4:8;126:1:0:b7a7d1a6-0000-4000-8000-000000000000" exit-reason="" on_node="node4" call-id="126" rc-code="8" op-status="4" interval="10000" last-rc-change="1699990126" exec-time="10" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state remote_node="true" id="remote1" uname="remote1" in_ccm="true" crm-debug-origin="x" node_fenced="0">
      <lrm id="remote1">
        <lrm_resources>
          <lrm_resource id="u0-docker-1" type="docker" class="ocf" provider="heartbeat">
            <lrm_rsc_op id="u0-docker-1_last_failure_0" operation_key="u0-docker-1_migrate_to_0" operation="migrate_to" crm-debug-origin="x" crm_feature_set="3.16.1" transition-key="143:1:0:b7a7d1a6-0000-4000-8000-000000000000" transition-magic="4:0;143:1:0:b7a7d1a6-0000-4000-8000-000000000000" exit-reason="" on_node="remote1" call-id="143" rc-code="0" op-status="4" interval="0" last-rc-change="1699990143" exec-time="10" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" migrate_source="remote1" migrate_target="node2"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state remote_node="true" id="u0-1" uname="u0-1" in_ccm="true" crm-debug-origin="x" node_fenced="0">
      <lrm id="u0-1">
        <lrm_resources>
          <lrm_resource id="u0p" type="Stateful" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="u0p_last_0" operation_key="u0p_promote_0" operation="promote" crm-debug-origin="x" crm_feature_set="3.16.1" transition-key="160:1:0:b7a7d1a6-0000-4000-8000-000000000000" transition-magic="0:0;160:1:0:b7a7d1a6-0000-4000-8000-000000000000" exit-reason="" on_node="u0-1" call-id="160" rc-code="0" op-status="0" interval="0" last-rc-change="1699990160" exec-time="10" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
