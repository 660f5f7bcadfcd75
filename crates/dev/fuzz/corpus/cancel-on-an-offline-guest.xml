<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="1" admin_epoch="0" have-quorum="1" dc-uuid="1" execution-date="1700000000">
  <configuration>
    <crm_config/>
    <nodes/>
    <resources>
      <bundle id="u0">
        <docker image="img:latest" replicas="3"/>
        <network ip-range-start="192.168.0.10"/>
        <primitive id="u0p" class="ocf" provider="pacemaker" type="Dummy">
          <operations>
            <op id="u0p-m10" name="monitor" interval="10s" timeout="20s"/>
          </operations>
        </primitive>
      </bundle>
    </resources>
    <constraints/>
    <rsc_defaults>
      <meta_attributes id="d19">
        <nvpair id="n18" name="is-managed" value="false"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status>
    <node_state remote_node="true" id="u0-2" uname="u0-2" in_ccm="true" crm-debug-origin="x" node_fenced="0">
      <lrm id="u0-2">
        <lrm_resources>
          <lrm_resource id="u0p" type="Dummy" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="u0p_monitor_10000" operation_key="u0p_monitor_10000" operation="monitor" crm-debug-origin="x" crm_feature_set="3.16.1" transition-key="71:1:0:b7a7d1a6-0000-4000-8000-000000000000" transition-magic="0:0;71:1:0:b7a7d1a6-0000-4000-8000-000000000000" exit-reason="" on_node="u0-2" call-id="71" rc-code="0" op-status="0" interval="10000" last-rc-change="1699990071" exec-time="10" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
