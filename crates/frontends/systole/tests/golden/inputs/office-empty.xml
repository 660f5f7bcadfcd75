<cib admin_epoch="0" epoch="3" num_updates="0" validate-with="pacemaker-3.9" crm_feature_set="3.16.1">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="1" uname="ant"/>
      <node id="2" uname="bee"/>
    </nodes>
    <resources/>
    <constraints/>
  </configuration>
  <status/>
</cib>
