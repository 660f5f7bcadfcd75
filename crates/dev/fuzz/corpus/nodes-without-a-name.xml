<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="1" admin_epoch="0" have-quorum="1" dc-uuid="1" execution-date="1700000000">
  <configuration>
    <crm_config>
      <cluster_property_set id="b7">
        <nvpair id="n6" name="placement-strategy" value="utilization"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1" type="member"/>
    </nodes>
    <resources>
      <clone id="c0">
        <group id="c0g">
          <primitive id="c0gm0" class="ocf" provider="pacemaker" type="Dummy"/>
        </group>
      </clone>
      <primitive id="p1" class="ocf" provider="pacemaker" type="Dummy"/>
      <primitive id="remote2" class="ocf" provider="pacemaker" type="remote"/>
      <primitive id="vm5" class="lsb" type="thing">
        <meta_attributes id="b44">
          <nvpair id="n43" name="remote-node" value="guest5"/>
        </meta_attributes>
      </primitive>
    </resources>
    <constraints>
      <rsc_colocation id="k54" rsc="c0" with-rsc="p1" score="INFINITY"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="x">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="guest5" type="remote" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="guest5_monitor_30000" operation_key="guest5_monitor_30000" operation="monitor" crm-debug-origin="x" crm_feature_set="3.16.1" transition-key="66:1:0:b7a7d1a6-0000-4000-8000-000000000000" transition-magic="0:0;66:1:0:b7a7d1a6-0000-4000-8000-000000000000" exit-reason="" on_node="node1" call-id="66" rc-code="0" op-status="0" interval="30000" last-rc-change="1699990066" exec-time="10" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
          <lrm_resource id="vm5" type="thing" class="lsb">
            <lrm_rsc_op id="vm5_monitor_31000" operation_key="vm5_monitor_31000" operation="monitor" crm-debug-origin="x" crm_feature_set="3.16.1" transition-key="69:1:0:b7a7d1a6-0000-4000-8000-000000000000" transition-magic="0:0;69:1:0:b7a7d1a6-0000-4000-8000-000000000000" exit-reason="" on_node="node1" call-id="69" rc-code="0" op-status="0" interval="31000" last-rc-change="1699990069" exec-time="10" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
