<cib epoch="9" num_updates="0" admin_epoch="0" validate-with="pacemaker-3.1" crm_feature_set="3.0.9">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-batch-limit" name="batch-limit" value="5"/>
      </cluster_property_set>
      <cluster_property_set id="more">
        <nvpair id="more-batch-limit" name="batch-limit" value="9"/>
        <nvpair id="more-cluster-delay" name="cluster-delay" value="30s"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="oak"/>
      <node id="2" uname="elm"/>
    </nodes>
    <resources>
      <master id="pond">
        <primitive id="frog" class="ocf" provider="sample" type="promo"/>
      </master>
      <group id="bed">
        <primitive id="rose" class="ocf" provider="sample" type="plain" description="red">
          <operations>
            <op id="rose-monitor" name="monitor" role="Started" on-fail="restart" enabled="true" interval="9s" start-delay="2s"/>
          </operations>
        </primitive>
      </group>
      <primitive id="barn" class="ocf" provider="sample" type="plain">
        <meta_attributes id="barn-meta">
          <nvpair id="barn-meta-node" name="remote-node" value="mouse"/>
        </meta_attributes>
      </primitive>
      <primitive id="well" class="ocf" provider="sample" type="gone"/>
      <bundle id="hut">
        <docker network="host" replicas="2" image="hut:1"/>
        <network host-netmask="24" control-port="3121">
          <port-mapping id="hut-port" internal-port="8080" port="80"/>
        </network>
        <storage>
          <storage-mapping id="hut-store" source-dir="/a" target-dir="/b"/>
        </storage>
      </bundle>
    </resources>
    <constraints>
      <rsc_location id="bed-once" rsc="bed">
        <rule id="bed-once-rule" score="5">
          <date_expression id="bed-once-date" operation="lt" end="2020-01-01"/>
        </rule>
      </rsc_location>
      <rsc_location id="bed-oak" rsc="bed">
        <rule id="bed-oak-rule" boolean-op="or" score="7">
          <expression id="bed-oak-name" attribute="#uname" operation="eq" value="oak"/>
          <rule id="bed-oak-then" boolean-op="and" score="0">
            <date_expression id="bed-oak-from" operation="gt" start="2019-01-01"/>
            <date_expression id="bed-oak-to" operation="lt" end="2020-01-01"/>
          </rule>
        </rule>
      </rsc_location>
      <rsc_location id="bed-elm" rsc="bed" node="elm" score="3"/>
      <rsc_colocation id="together" score="4">
        <resource_set id="together-set" role="Master">
          <resource_ref id="pond"/>
        </resource_set>
      </rsc_colocation>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="later">
        <rule id="later-rule" boolean-op="and" score="INFINITY">
          <date_expression id="later-date" operation="gt" start="2199-01-01"/>
        </rule>
        <nvpair id="later-priority" name="priority" value="2"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status/>
</cib>
