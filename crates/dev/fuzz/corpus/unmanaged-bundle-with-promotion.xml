<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="1" admin_epoch="0" have-quorum="1" dc-uuid="1" execution-date="1700000000">
  <configuration>
    <crm_config/>
    <nodes/>
    <resources>
      <bundle id="u0">
        <meta_attributes id="b32">
          <nvpair id="n31" name="is-managed" value="false"/>
        </meta_attributes>
        <podman image="img:latest" replicas="2" promoted-max="1"/>
        <network control-port="3121"/>
        <primitive id="u0p" class="ocf" provider="pacemaker" type="Stateful">
          <operations>
            <op id="u0p-m9" name="monitor" interval="9s" timeout="20s" role="Master"/>
          </operations>
        </primitive>
      </bundle>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state remote_node="true" id="u0-0" uname="u0-0" in_ccm="true" crm-debug-origin="x" node_fenced="0">
      <lrm id="u0-0">
        <lrm_resources>
          <lrm_resource id="u0p" type="Stateful" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="u0p_monitor_9000" operation_key="u0p_monitor_9000" operation="monitor" crm-debug-origin="x" crm_feature_set="3.16.1" transition-key="73:1:8:b7a7d1a6-0000-4000-8000-000000000000" transition-magic="0:8;73:1:8:b7a7d1a6-0000-4000-8000-000000000000" exit-reason="" on_node="u0-0" call-id="73" rc-code="8" op-status="0" interval="9000" last-rc-change="1699990073" exec-time="10" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
