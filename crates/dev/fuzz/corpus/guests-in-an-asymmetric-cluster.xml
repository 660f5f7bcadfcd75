<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="1" admin_epoch="0" have-quorum="0" dc-uuid="1" execution-date="1700000000">
  <configuration>
    <crm_config>
      <cluster_property_set id="b7">
        <nvpair id="n2" name="symmetric-cluster" value="false"/>
      </cluster_property_set>
    </crm_config>
    <nodes/>
    <resources>
      <bundle id="u0">
        <docker image="img:latest" replicas="2"/>
        <network ip-range-start="192.168.0.10"/>
        <primitive id="u0p" class="systemd" type="httpd"/>
      </bundle>
    </resources>
    <constraints/>
  </configuration>
  <status/>
</cib>
