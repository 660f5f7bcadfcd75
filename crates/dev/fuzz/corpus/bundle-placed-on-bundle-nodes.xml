<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="1" admin_epoch="0" have-quorum="1" dc-uuid="1" execution-date="1700000000">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="3" uname="node3"/>
    </nodes>
    <resources>
      <primitive id="fence1" class="stonith" type="fence_xvm"/>
      <bundle id="u4">
        <docker image="img:latest" replicas="3" promoted-max="1"/>
        <network ip-range-start="192.168.4.10"/>
        <primitive id="u4p" class="ocf" provider="pacemaker" type="Stateful"/>
      </bundle>
      <bundle id="u5">
        <docker image="img:latest" replicas="1" promoted-max="1"/>
        <network ip-range-start="192.168.5.10"/>
      </bundle>
    </resources>
    <constraints>
      <rsc_location id="l54" rsc="u5">
        <rule id="r55" boolean-op="or" score="INFINITY">
          <expression id="e57" attribute="rack" operation="ne" value="a"/>
        </rule>
      </rsc_location>
    </constraints>
  </configuration>
  <status>
    <node_state id="3" uname="node3" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="x"/>
  </status>
</cib>
