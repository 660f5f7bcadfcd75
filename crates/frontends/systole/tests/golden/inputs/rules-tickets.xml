<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="7" num_updates="3" admin_epoch="0">
  <configuration>
    <crm_config><cluster_property_set id="o"><nvpair id="o-s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
    <nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes>
    <resources><primitive id="A" class="ocf" provider="pacemaker" type="Dummy"/></resources>
    <constraints>
      <rsc_ticket id="c1" rsc="A" ticket="t1" loss-policy="stop"/>
      <rsc_location id="l1" rsc="A"><rule id="r1" score="100"><date_expression id="d1" operation="lt" end="2020-01-01"/></rule></rsc_location>
      <rsc_location id="l2" rsc="A"><rule id="r2" score="100"><date_expression id="d2" operation="gt" start="2090-01-01"/></rule></rsc_location>
      <rsc_location id="l3" rsc="A"><rule id="r3" score="100"><date_expression id="d3" operation="gt" start="2010-01-01"/></rule></rsc_location>
      <rsc_location id="l4" rsc="A"><rule id="r4" score="100"><expression id="e4" attribute="x" operation="eq" value="y"/></rule></rsc_location>
      <rsc_location id="l5" rsc="A"><rule id="r5" score="100"><date_expression id="d5" operation="date_spec"><date_spec id="s5" years="2019-2050"/></date_expression></rule></rsc_location>
      <rsc_location id="l6" rsc="A"><rule id="r6" score="100"><date_expression id="d6" operation="date_spec"><date_spec id="s6" hours="9-16"/></date_expression></rule></rsc_location>
      <rsc_location id="l7" rsc="A"><rule id="r7" score="100" boolean-op="or"><date_expression id="d7" operation="gt" start="2010-01-01"/><date_expression id="d8" operation="lt" end="2020-01-01"/></rule></rsc_location>
    </constraints>
  </configuration>
  <status>
    <tickets><ticket_state id="t1" granted="true" standby="false" last-granted="1700000000" foo="bar"/><ticket_state id="t2" granted="false" standby="true"/><ticket_state id="t3" granted="true" standby="true" last-granted="1700000001"/><ticket_state id="t4"/></tickets>
  </status>
</cib>
