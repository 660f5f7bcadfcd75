<cib validate-with="pacemaker-2.0" admin_epoch="0" epoch="1" num_updates="0">
  <configuration>
    <crm_config/>
    <nodes/>
    <resources>
      <primitive id="web" class="ocf" provider="sample" type="promo">
        <operations>
          <op id="web-meta_attributes" name="start" interval="0" requires="quorum"/>
          <op id="promote" name="promote" interval="0" requires="fencing">
            <instance_attributes id="one">
              <nvpair id="short" name="timeout" value="10"/>
            </instance_attributes>
            <instance_attributes id="two" score="5">
              <rule id="night" score="0">
                <date_expression id="since" operation="gt" start="2020-01-01"/>
              </rule>
              <nvpair id="long" name="timeout" value="90"/>
            </instance_attributes>
          </op>
        </operations>
      </primitive>
      <primitive id="gone" class="upstart" type="job"/>
    </resources>
    <constraints>
      <rsc_location id="of-tag" rsc="t" node="n1" score="1"/>
      <rsc_location id="l">
        <resource_set id="set">
          <resource_ref id="web"/>
        </resource_set>
        <rule id="a" score="1">
          <expression id="has-a" attribute="a" operation="defined"/>
        </rule>
        <rule id="b" score="2">
          <expression id="has-b" attribute="b" operation="defined"/>
        </rule>
      </rsc_location>
    </constraints>
    <tags>
      <tag id="t">
        <obj_ref id="gone"/>
      </tag>
    </tags>
  </configuration>
  <status/>
</cib>
