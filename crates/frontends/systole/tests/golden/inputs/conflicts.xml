<cib validate-with="pacemaker-3.9" crm_feature_set="3.10.0" admin_epoch="0" epoch="1" num_updates="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="no-fencing" name="stonith-enabled" value="false"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1"/>
    </nodes>
    <resources>
      <primitive id="web" class="ocf" provider="sample" type="full"/>
      <clone id="copies">
        <primitive id="copy" class="ocf" provider="sample" type="full"/>
      </clone>
      <clone id="units">
        <primitive id="unit" class="lsb" type="unit"/>
      </clone>
      <master id="dbs">
        <group id="stack">
          <primitive id="db" class="ocf" provider="sample" type="promo"/>
        </group>
      </master>
      <primitive id="far" class="ocf" provider="pacemaker" type="remote">
        <instance_attributes id="far-parameters">
          <nvpair id="far-server" name="server" value="edge"/>
        </instance_attributes>
      </primitive>
      <primitive id="vm" class="ocf" provider="sample" type="plain">
        <meta_attributes id="vm-meta">
          <nvpair id="vm-node" name="remote-node" value="guest"/>
          <nvpair id="vm-address" name="remote-addr" value="192.0.2.1"/>
        </meta_attributes>
      </primitive>
      <bundle id="box">
        <podman image="app"/>
        <network control-port="3121"/>
        <primitive id="inner" class="ocf" provider="sample" type="full"/>
      </bundle>
    </resources>
    <constraints/>
  </configuration>
  <status/>
</cib>
