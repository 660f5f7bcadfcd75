<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="1" admin_epoch="0" have-quorum="1" dc-uuid="1" execution-date="1700000000">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="2" uname="node2" type="member"/>
      <node id="3" uname="node3" type="member"/>
      <node id="4" uname="node4" type="member"/>
    </nodes>
    <resources>
      <bundle id="u1">
        <docker image="img:latest" replicas="1"/>
        <network control-port="3121"/>
        <primitive id="u1p" class="ocf" provider="pacemaker" type="Dummy"/>
      </bundle>
      <clone id="c2">
        <meta_attributes id="b30">
          <nvpair id="n26" name="globally-unique" value="true"/>
        </meta_attributes>
        <primitive id="c2p" class="ocf" provider="pacemaker" type="Stateful"/>
      </clone>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state id="4" uname="node4" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="x">
      <lrm id="4">
        <lrm_resources>
          <lrm_resource id="c2p:3" type="Stateful" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="c2p:3_last_0" operation_key="c2p:3_monitor_0" operation="monitor" crm-debug-origin="x" crm_feature_set="3.16.1" transition-key="59:1:7:b7a7d1a6-0000-4000-8000-000000000000" transition-magic="0:5;59:1:7:b7a7d1a6-0000-4000-8000-000000000000" exit-reason="" on_node="node4" call-id="59" rc-code="5" op-status="0" interval="0" last-rc-change="1699990059" exec-time="10" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
