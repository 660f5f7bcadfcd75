<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="1" admin_epoch="0" have-quorum="1" dc-uuid="1" execution-date="1700000000">
  <configuration>
    <crm_config>
      <cluster_property_set id="b9">
        <nvpair id="n1" name="stonith-enabled" value="false"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1" type="member"/>
      <node id="3" uname="node3" type="member"/>
    </nodes>
    <resources>
      <bundle id="u5">
        <docker image="img:latest" replicas="2"/>
      </bundle>
    </resources>
    <constraints/>
    <rsc_defaults>
      <meta_attributes id="d51">
        <nvpair id="n49" name="allow-migrate" value="true"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="x">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="u5-docker-0" type="docker" class="ocf" provider="heartbeat">
            <lrm_rsc_op id="u5-docker-0_last_0" operation_key="u5-docker-0_stop_0" operation="stop" crm-debug-origin="x" crm_feature_set="3.16.1" transition-key="62:1:0:b7a7d1a6-0000-4000-8000-000000000000" transition-magic="0:0;62:1:0:b7a7d1a6-0000-4000-8000-000000000000" exit-reason="" on_node="node1" call-id="62" rc-code="0" op-status="0" interval="0" last-rc-change="1699990062" exec-time="10" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="3" uname="node3" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="x">
      <lrm id="3">
        <lrm_resources>
          <lrm_resource id="u5-docker-0" type="docker" class="ocf" provider="heartbeat">
            <lrm_rsc_op id="u5-docker-0_migrate_to_0" operation_key="u5-docker-0_migrate_to_0" operation="migrate_to" crm-debug-origin="x" crm_feature_set="3.16.1" transition-key="87:1:0:b7a7d1a6-0000-4000-8000-000000000000" transition-magic="0:0;87:1:0:b7a7d1a6-0000-4000-8000-000000000000" exit-reason="" on_node="node3" call-id="87" rc-code="0" op-status="0" interval="0" last-rc-change="1699990087" exec-time="10" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" migrate_source="node3" migrate_target="node1"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
