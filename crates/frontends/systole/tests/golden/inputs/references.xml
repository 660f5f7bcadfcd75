<cib validate-with="pacemaker-3.9" crm_feature_set="3.16.1" admin_epoch="0" epoch="1" num_updates="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="no-fencing" name="stonith-enabled" value="false"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
    </nodes>
    <resources>
      <primitive id="web" class="ocf" provider="sample" type="plain"/>
      <primitive id="db" class="ocf" provider="sample" type="promo"/>
      <primitive id="db-clone" class="ocf" provider="sample" type="plain">
        <meta_attributes id="web-meta_attributes">
          <nvpair id="web-meta_attributes-target-role" name="target-role" value="Stopped"/>
        </meta_attributes>
        <instance_attributes id="web-instance_attributes">
          <nvpair id="nodes-1" name="fake" value="x"/>
        </instance_attributes>
        <operations>
          <op id="a-monitor-interval-10s" name="monitor" interval="10s" timeout="20s"/>
        </operations>
      </primitive>
      <group id="g">
        <primitive id="g1" class="ocf" provider="sample" type="plain"/>
        <primitive id="g2" class="ocf" provider="sample" type="plain"/>
      </group>
      <clone id="cg">
        <group id="inner">
          <primitive id="only" class="ocf" provider="sample" type="plain"/>
        </group>
      </clone>
      <clone id="s-clone">
        <meta_attributes id="s-clone-meta_attributes">
          <nvpair id="s-clone-meta_attributes-promotable" name="promotable" value="true"/>
        </meta_attributes>
        <primitive id="s" class="ocf" provider="sample" type="promo"/>
      </clone>
      <bundle id="box">
        <docker image="img"/>
        <network control-port="3121"/>
        <primitive id="boxed" class="ocf" provider="sample" type="plain"/>
      </bundle>
      <primitive id="far" class="ocf" provider="pacemaker" type="remote">
        <instance_attributes id="far-instance_attributes">
          <nvpair id="far-instance_attributes-server" name="server" value="edge"/>
        </instance_attributes>
      </primitive>
      <primitive id="vm" class="ocf" provider="sample" type="plain">
        <meta_attributes id="vm-meta_attributes">
          <nvpair id="vm-meta_attributes-remote-node" name="remote-node" value="guest"/>
        </meta_attributes>
      </primitive>
      <primitive id="pdu" class="stonith" type="fence_sample">
        <instance_attributes id="pdu-instance_attributes">
          <nvpair id="pdu-ip" name="ip" value="192.0.2.9"/>
          <nvpair id="pdu-ipaddr" name="ipaddr" value="192.0.2.9"/>
        </instance_attributes>
      </primitive>
      <group id="fences">
        <primitive id="ipmi" class="stonith" type="fence_sample">
          <instance_attributes id="ipmi-instance_attributes">
            <nvpair id="ipmi-ip" name="ip" value="192.0.2.9"/>
            <nvpair id="ipmi-ipaddr" name="ipaddr" value="192.0.2.9"/>
          </instance_attributes>
        </primitive>
      </group>
    </resources>
    <constraints>
      <rsc_location id="location-web-n1-INFINITY" rsc="t" node="n1" score="5"/>
      <rsc_location id="on-far" rsc="g1" node="far" score="-INFINITY"/>
      <rsc_colocation id="together" rsc="web" with-rsc="s-clone" with-rsc-role="Promoted" score="INFINITY"/>
      <rsc_order id="chain">
        <resource_set id="chain-0">
          <resource_ref id="db"/>
          <resource_ref id="cg"/>
          <resource_ref id="box"/>
        </resource_set>
      </rsc_order>
    </constraints>
    <fencing-topology>
      <fencing-level id="fl-n1-2" target="n1" index="2" devices="pdu,ipmi"/>
    </fencing-topology>
    <tags>
      <tag id="t">
        <obj_ref id="g"/>
      </tag>
      <tag id="mixed">
        <obj_ref id="pdu"/>
        <obj_ref id="s-clone"/>
      </tag>
    </tags>
    <acls>
      <acl_role id="reader">
        <acl_permission id="reader-read" kind="read" reference="cg"/>
      </acl_role>
    </acls>
  </configuration>
  <status/>
</cib>
