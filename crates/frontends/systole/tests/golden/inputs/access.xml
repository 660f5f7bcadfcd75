<cib crm_feature_set="3.19.0" validate-with="pacemaker-3.9" epoch="10" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="o-acl" name="enable-acl" value="true"/>
        <nvpair id="o-st" name="stonith-enabled" value="false"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="n1" uname="n1"/>
    </nodes>
    <resources>
      <primitive id="A" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="A-meta_attributes">
          <nvpair id="A-meta-tr" name="target-role" value="Stopped"/>
        </meta_attributes>
      </primitive>
      <primitive id="B" class="ocf" provider="pacemaker" type="Dummy"/>
    </resources>
    <constraints/>
    <acls>
      <acl_target id="daemon"><role id="read"/></acl_target>
      <acl_target id="bin"><role id="write"/></acl_target>
      <acl_target id="games"><role id="none"/></acl_target>
      <acl_target id="mail"><role id="op"/></acl_target>
      <acl_target id="news"><role id="denyall"/></acl_target>
      <acl_role id="read"><acl_permission id="r1" kind="read" xpath="/cib"/></acl_role>
      <acl_role id="write"><acl_permission id="w1" kind="write" xpath="/cib"/><acl_permission id="w2" kind="deny" xpath="//acls"/></acl_role>
      <acl_role id="none"><acl_permission id="x1" kind="read" reference="A"/></acl_role>
      <acl_role id="op"><acl_permission id="q1" kind="read" xpath="/cib"/><acl_permission id="q2" kind="write" xpath="//nvpair[@name='target-role']"/><acl_permission id="q3" kind="write" object-type="primitive" attribute="description"/><acl_permission id="q4" kind="write" xpath="//crm_config"/></acl_role>
      <acl_role id="denyall"><acl_permission id="d1" kind="deny" xpath="/cib"/></acl_role>
    </acls>
  </configuration>
  <status/>
</cib>
