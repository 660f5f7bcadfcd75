<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="7" num_updates="3" admin_epoch="0">
  <configuration>
    <crm_config><cluster_property_set id="o"><nvpair id="o-s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
    <nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes>
    <resources><primitive id="A" class="ocf" provider="pacemaker" type="Dummy"/></resources>
    <constraints>
      <rsc_location id="l1" rsc="A"><rule id="zoneless" score="100"><date_expression id="d1" operation="lt" end="2026-03-08 10:00:00"/></rule></rsc_location>
      <rsc_location id="l2" rsc="A"><rule id="noon" score="100"><date_expression id="d2" operation="date_spec"><date_spec id="s2" years="2026" hours="12"/></date_expression></rule></rsc_location>
    </constraints>
  </configuration>
  <status/>
</cib>
