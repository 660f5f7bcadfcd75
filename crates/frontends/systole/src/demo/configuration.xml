<configuration>
  <crm_config>
    <cluster_property_set id="cib-bootstrap-options">
      <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="demo"/>
      <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="true"/>
      <nvpair id="cib-bootstrap-options-stonith-action" name="stonith-action" value="off"/>
    </cluster_property_set>
  </crm_config>
  <nodes>
    <node id="1" uname="node1"/>
    <node id="2" uname="node2"/>
    <node id="3" uname="node3"/>
  </nodes>
  <resources>
    <primitive id="Power" class="stonith" type="fence_systole_demo">
      <instance_attributes id="Power-instance_attributes">
        <nvpair id="Power-instance_attributes-directory" name="directory" value="@DIRECTORY@"/>
        <nvpair id="Power-instance_attributes-pcmk_host_list" name="pcmk_host_list" value="node1 node2 node3"/>
      </instance_attributes>
      <operations>
        <op id="Power-monitor-interval-60s" name="monitor" interval="60s"/>
      </operations>
    </primitive>
    <primitive id="Storage" class="ocf" provider="pacemaker" type="Dummy">
      <operations>
        <op id="Storage-monitor-interval-10s" name="monitor" interval="10s" timeout="20s"/>
      </operations>
    </primitive>
    <group id="Website">
      <primitive id="VIP" class="ocf" provider="systole" type="address">
        <instance_attributes id="VIP-instance_attributes">
          <nvpair id="VIP-instance_attributes-ip" name="ip" value="@ADDRESS@"/>
        </instance_attributes>
        <operations>
          <op id="VIP-monitor-interval-2s" name="monitor" interval="2s" timeout="20s"/>
        </operations>
      </primitive>
      <primitive id="WEB" class="ocf" provider="systole" type="web">
        <instance_attributes id="WEB-instance_attributes">
          <nvpair id="WEB-instance_attributes-address" name="address" value="@ADDRESS@"/>
          <nvpair id="WEB-instance_attributes-port" name="port" value="@PORT@"/>
        </instance_attributes>
        <operations>
          <op id="WEB-monitor-interval-1s" name="monitor" interval="1s" timeout="20s"/>
        </operations>
      </primitive>
    </group>
  </resources>
  <constraints>
    <rsc_location id="location-Website-node1-60" rsc="Website" node="node1" score="60"/>
    <rsc_location id="location-Website-node2-45" rsc="Website" node="node2" score="45"/>
    <rsc_colocation id="colocation-Website-Storage-INFINITY" rsc="Website" with-rsc="Storage" score="INFINITY"/>
    <rsc_order id="order-Storage-Website-mandatory" first="Storage" then="Website" first-action="start" then-action="start"/>
  </constraints>
  <rsc_defaults>
    <meta_attributes id="rsc_defaults-meta_attributes">
      <nvpair id="rsc_defaults-meta_attributes-resource-stickiness" name="resource-stickiness" value="100"/>
      <nvpair id="rsc_defaults-meta_attributes-fast-detection" name="fast-detection" value="true"/>
    </meta_attributes>
  </rsc_defaults>
</configuration>
