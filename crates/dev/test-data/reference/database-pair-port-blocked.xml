<cib crm_feature_set="3.20.5" validate-with="pacemaker-3.9" admin_epoch="0" epoch="10" num_updates="33" cib-last-written="Sun Jan  3 16:40:12 2027" have-quorum="1" dc-uuid="1" update-origin="node1" update-client="systole" update-user="root">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-dc-version" name="dc-version" value="0.6.0-dev-systole"/>
        <nvpair id="cib-bootstrap-options-cluster-infrastructure" name="cluster-infrastructure" value="corosync"/>
        <nvpair id="cib-bootstrap-options-have-watchdog" name="have-watchdog" value="false"/>
        <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="my_cluster"/>
        <nvpair id="cib-bootstrap-options-fencing-tie-breaker" name="fencing-tie-breaker" value="true"/>
        <nvpair id="cib-bootstrap-options-priority-fencing-delay" name="priority-fencing-delay" value="5s"/>
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="true"/>
        <nvpair id="cib-bootstrap-options-load-threshold" name="load-threshold" value="2000%"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1"/>
      <node id="2" uname="node2"/>
    </nodes>
    <resources>
      <primitive id="fence-node1" class="stonith" type="fence_ipmilan">
        <instance_attributes id="fence-node1-instance_attributes">
          <nvpair id="fence-node1-instance_attributes-ip" name="ip" value="192.168.0.21"/>
          <nvpair id="fence-node1-instance_attributes-pcmk_host_list" name="pcmk_host_list" value="node1"/>
        </instance_attributes>
        <operations>
          <op name="monitor" interval="60s" id="fence-node1-monitor-interval-60s"/>
        </operations>
      </primitive>
      <primitive id="fence-node2" class="stonith" type="fence_ipmilan">
        <instance_attributes id="fence-node2-instance_attributes">
          <nvpair id="fence-node2-instance_attributes-ip" name="ip" value="192.168.0.22"/>
          <nvpair id="fence-node2-instance_attributes-pcmk_host_list" name="pcmk_host_list" value="node2"/>
        </instance_attributes>
        <operations>
          <op name="monitor" interval="60s" id="fence-node2-monitor-interval-60s"/>
        </operations>
      </primitive>
      <clone id="postgresql-clone">
        <primitive id="postgresql" class="ocf" type="postgresql" provider="systole">
          <instance_attributes id="postgresql-instance_attributes">
            <nvpair id="postgresql-instance_attributes-database_id" name="database_id" value="1e3f29f526c8d71b"/>
            <nvpair id="postgresql-instance_attributes-members" name="members" value="node1,node2"/>
            <nvpair id="postgresql-instance_attributes-addresses" name="addresses" value="192.168.0.11,192.168.0.12"/>
            <nvpair id="postgresql-instance_attributes-bindir" name="bindir" value="/usr/lib/postgresql/15/bin"/>
            <nvpair id="postgresql-instance_attributes-datadir" name="datadir" value="/var/lib/postgresql/15/main"/>
            <nvpair id="postgresql-instance_attributes-config" name="config" value="/etc/postgresql/15/main/postgresql.conf"/>
            <nvpair id="postgresql-instance_attributes-logfile" name="logfile" value="/var/log/postgresql/postgresql-15-main.log"/>
            <nvpair id="postgresql-instance_attributes-port" name="port" value="5432"/>
            <nvpair id="postgresql-instance_attributes-user" name="user" value="postgres"/>
            <nvpair id="postgresql-instance_attributes-unit" name="unit" value="postgresql@15-main.service"/>
          </instance_attributes>
          <operations>
            <op name="start" interval="0s" timeout="300s" id="postgresql-start-0s"/>
            <op name="stop" interval="0s" timeout="300s" id="postgresql-stop-0s"/>
            <op name="demote" interval="0s" timeout="300s" id="postgresql-demote-0s"/>
            <op name="promote" interval="0s" timeout="300s" on-fail="demote" id="postgresql-promote-0s"/>
            <op name="monitor" interval="2s" timeout="20s" role="Promoted" on-fail="demote" id="postgresql-monitor-2s"/>
            <op name="monitor" interval="3s" timeout="20s" role="Unpromoted" id="postgresql-monitor-3s"/>
          </operations>
        </primitive>
        <meta_attributes id="postgresql-clone-meta_attributes">
          <nvpair id="postgresql-clone-meta_attributes-promotable" name="promotable" value="true"/>
          <nvpair id="postgresql-clone-meta_attributes-clone-max" name="clone-max" value="2"/>
          <nvpair id="postgresql-clone-meta_attributes-fast-detection" name="fast-detection" value="true"/>
          <nvpair id="postgresql-clone-meta_attributes-failure-timeout" name="failure-timeout" value="10min"/>
        </meta_attributes>
      </clone>
      <primitive id="postgresql-address" class="ocf" type="IPaddr2" provider="heartbeat">
        <instance_attributes id="postgresql-address-instance_attributes">
          <nvpair id="postgresql-address-instance_attributes-ip" name="ip" value="192.168.0.120"/>
          <nvpair id="postgresql-address-instance_attributes-cidr_netmask" name="cidr_netmask" value="24"/>
        </instance_attributes>
        <operations>
          <op name="start" interval="0s" timeout="20s" id="postgresql-address-start-0s"/>
          <op name="stop" interval="0s" timeout="20s" id="postgresql-address-stop-0s"/>
          <op name="monitor" interval="10s" timeout="20s" id="postgresql-address-monitor-10s"/>
        </operations>
        <meta_attributes id="postgresql-address-meta_attributes">
          <nvpair id="postgresql-address-meta_attributes-fast-detection" name="fast-detection" value="true"/>
          <nvpair id="postgresql-address-meta_attributes-failure-timeout" name="failure-timeout" value="10min"/>
        </meta_attributes>
      </primitive>
    </resources>
    <constraints>
      <rsc_location id="location-fence-node2" rsc="fence-node2">
        <rule id="location-fence-node2-rule" score="1000">
          <expression id="location-fence-node2-rule-expr" operation="ne" attribute="#uname" value="node2"/>
        </rule>
      </rsc_location>
      <rsc_location id="location-fence-node1" rsc="fence-node1">
        <rule id="location-fence-node1-rule" score="1000">
          <expression id="location-fence-node1-rule-expr" operation="ne" attribute="#uname" value="node1"/>
        </rule>
      </rsc_location>
      <rsc_colocation rsc="postgresql-address" with-rsc="postgresql-clone" score="INFINITY" id="postgresql-address-with-postgresql-clone" rsc-role="Started" with-rsc-role="Promoted"/>
      <rsc_order first="postgresql-clone" then="postgresql-address" first-action="promote" then-action="start" id="postgresql-address-after-postgresql-clone" symmetrical="false"/>
      <rsc_order first="postgresql-clone" then="postgresql-address" first-action="demote" then-action="stop" id="postgresql-address-stop-after-postgresql-clone" kind="Optional" symmetrical="false"/>
      <rsc_location id="location-postgresql-clone-node1-0" rsc="postgresql-clone" node="node1" score="0" resource-discovery="exclusive"/>
      <rsc_location id="location-postgresql-clone-node2-0" rsc="postgresql-clone" node="node2" score="0" resource-discovery="exclusive"/>
      <rsc_location id="postgresql-address-link" rsc="postgresql-address">
        <rule id="postgresql-address-link-rule" score="50000">
          <expression id="postgresql-address-link-unset" attribute="systole-link-postgresql-address" operation="not_defined"/>
        </rule>
      </rsc_location>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="rsc_defaults-meta_attributes">
        <nvpair id="rsc_defaults-meta_attributes-priority" name="priority" value="1"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="join" member_since="1798994358">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="fence-node1" class="stonith" type="fence_ipmilan">
            <lrm_rsc_op id="fence-node1_last_0" operation_key="fence-node1_stop_0" operation="stop" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="2:7:0:deaee6dd-b237-4693-9143-0c6964cd8069" transition-magic="0:0;2:7:0:deaee6dd-b237-4693-9143-0c6964cd8069" exit-reason="" on_node="node1" call-id="6" rc-code="0" op-status="0" interval="0" last-rc-change="1798994361" exec-time="0" queue-time="0" op-digest="d7a947e7c05a2239d9e3d25defd96d0b"/>
          </lrm_resource>
          <lrm_resource id="fence-node2" class="stonith" type="fence_ipmilan">
            <lrm_rsc_op id="fence-node2_last_0" operation_key="fence-node2_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="4:5:0:deaee6dd-b237-4693-9143-0c6964cd8069" transition-magic="0:0;4:5:0:deaee6dd-b237-4693-9143-0c6964cd8069" exit-reason="" on_node="node1" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1798994361" exec-time="15" queue-time="0" op-digest="a44ed3713474a66e6114dad40d488298"/>
            <lrm_rsc_op id="fence-node2_monitor_60000" operation_key="fence-node2_monitor_60000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="7:7:0:deaee6dd-b237-4693-9143-0c6964cd8069" transition-magic="0:0;7:7:0:deaee6dd-b237-4693-9143-0c6964cd8069" exit-reason="" on_node="node1" call-id="7" rc-code="0" op-status="0" interval="60000" last-rc-change="1798994361" exec-time="8" queue-time="0" op-digest="096ed17b67690b8c502f8d98a34bf730"/>
          </lrm_resource>
          <lrm_resource id="postgresql" class="ocf" provider="systole" type="postgresql" watched="process 718 (postgres)">
            <lrm_rsc_op id="postgresql_last_0" operation_key="postgresql_promote_0" operation="promote" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="9:12:0:deaee6dd-b237-4693-9143-0c6964cd8069" transition-magic="0:0;9:12:0:deaee6dd-b237-4693-9143-0c6964cd8069" exit-reason="" on_node="node1" call-id="11" rc-code="0" op-status="0" interval="0" last-rc-change="1798994414" exec-time="486" queue-time="0" op-digest="2f98552f66a96583fcacb5057b8773b6" op-secure-params=" user " op-secure-digest="bee97a51c2a29205b6a82bd1b6a4f269"/>
            <lrm_rsc_op id="postgresql_monitor_2000" operation_key="postgresql_monitor_2000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="12:14:8:deaee6dd-b237-4693-9143-0c6964cd8069" transition-magic="0:8;12:14:8:deaee6dd-b237-4693-9143-0c6964cd8069" exit-reason="" on_node="node1" call-id="12" rc-code="8" op-status="0" interval="2000" last-rc-change="1798994414" exec-time="254" queue-time="13" op-digest="63431fe0d879952778aa201fde2a04c0" op-secure-params=" user " op-secure-digest="ab25d6b03ef1587c5404de44ea327b53"/>
          </lrm_resource>
          <lrm_resource id="postgresql-address" class="ocf" provider="heartbeat" type="IPaddr2" watched="the address 192.168.0.120 and its link">
            <lrm_rsc_op id="postgresql-address_last_0" operation_key="postgresql-address_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="23:14:0:deaee6dd-b237-4693-9143-0c6964cd8069" transition-magic="0:0;23:14:0:deaee6dd-b237-4693-9143-0c6964cd8069" exit-reason="" on_node="node1" call-id="13" rc-code="0" op-status="0" interval="0" last-rc-change="1798994414" exec-time="550" queue-time="2" op-digest="78ecb381c536b4a46c51543515a46d1e"/>
            <lrm_rsc_op id="postgresql-address_monitor_10000" operation_key="postgresql-address_monitor_10000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="24:14:0:deaee6dd-b237-4693-9143-0c6964cd8069" transition-magic="0:0;24:14:0:deaee6dd-b237-4693-9143-0c6964cd8069" exit-reason="" on_node="node1" call-id="14" rc-code="0" op-status="0" interval="10000" last-rc-change="1798994415" exec-time="321" queue-time="0" op-digest="280d76ab33102b8de8cadaadeeb112df"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-.feature-set" name="#feature-set" value="3.20.5"/>
          <nvpair id="status-1-postgresql-postgresql" name="postgresql-postgresql" value="primary votes commits=blocked"/>
          <nvpair id="status-1-master-postgresql" name="master-postgresql" value="1000"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
    <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="join" member_since="1798994361">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="fence-node1" class="stonith" type="fence_ipmilan">
            <lrm_rsc_op id="fence-node1_last_0" operation_key="fence-node1_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="3:7:0:deaee6dd-b237-4693-9143-0c6964cd8069" transition-magic="0:0;3:7:0:deaee6dd-b237-4693-9143-0c6964cd8069" exit-reason="" on_node="node2" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1798994361" exec-time="8" queue-time="0" op-digest="d7a947e7c05a2239d9e3d25defd96d0b"/>
            <lrm_rsc_op id="fence-node1_monitor_60000" operation_key="fence-node1_monitor_60000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="4:7:0:deaee6dd-b237-4693-9143-0c6964cd8069" transition-magic="0:0;4:7:0:deaee6dd-b237-4693-9143-0c6964cd8069" exit-reason="" on_node="node2" call-id="4" rc-code="0" op-status="0" interval="60000" last-rc-change="1798994361" exec-time="11" queue-time="0" op-digest="bdd4999d5e29bd3c97c400b42af6e5d1"/>
          </lrm_resource>
          <lrm_resource id="fence-node2" class="stonith" type="fence_ipmilan">
            <lrm_rsc_op id="fence-node2_last_0" operation_key="fence-node2_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="4:4:7:deaee6dd-b237-4693-9143-0c6964cd8069" transition-magic="0:7;4:4:7:deaee6dd-b237-4693-9143-0c6964cd8069" exit-reason="" on_node="node2" call-id="2" rc-code="7" op-status="0" interval="0" last-rc-change="1798994361" exec-time="0" queue-time="0" op-digest="a44ed3713474a66e6114dad40d488298"/>
          </lrm_resource>
          <lrm_resource id="postgresql" class="ocf" provider="systole" type="postgresql" watched="">
            <lrm_rsc_op id="postgresql_last_0" operation_key="postgresql_start_0" operation="start" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="13:9:0:deaee6dd-b237-4693-9143-0c6964cd8069" transition-magic="0:0;13:9:0:deaee6dd-b237-4693-9143-0c6964cd8069" exit-reason="" on_node="node2" call-id="6" rc-code="0" op-status="0" interval="0" last-rc-change="1798994412" exec-time="100" queue-time="0" op-digest="2f98552f66a96583fcacb5057b8773b6" op-secure-params=" user " op-secure-digest="bee97a51c2a29205b6a82bd1b6a4f269"/>
            <lrm_rsc_op id="postgresql_monitor_3000" operation_key="postgresql_monitor_3000" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="13:12:0:deaee6dd-b237-4693-9143-0c6964cd8069" transition-magic="0:0;13:12:0:deaee6dd-b237-4693-9143-0c6964cd8069" exit-reason="" on_node="node2" call-id="8" rc-code="0" op-status="0" interval="3000" last-rc-change="1798994414" exec-time="18" queue-time="0" op-digest="63431fe0d879952778aa201fde2a04c0" op-secure-params=" user " op-secure-digest="ab25d6b03ef1587c5404de44ea327b53"/>
          </lrm_resource>
          <lrm_resource id="postgresql-address" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="postgresql-address_last_0" operation_key="postgresql-address_monitor_0" operation="monitor" crm-debug-origin="executor" crm_feature_set="3.20.5" transition-key="6:9:7:deaee6dd-b237-4693-9143-0c6964cd8069" transition-magic="0:7;6:9:7:deaee6dd-b237-4693-9143-0c6964cd8069" exit-reason="" on_node="node2" call-id="7" rc-code="7" op-status="0" interval="0" last-rc-change="1798994412" exec-time="366" queue-time="0" op-digest="78ecb381c536b4a46c51543515a46d1e"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-.feature-set" name="#feature-set" value="3.20.5"/>
          <nvpair id="status-2-postgresql-postgresql" name="postgresql-postgresql" value="waiting votes stands-alone"/>
          <nvpair id="status-2-master-postgresql" name="master-postgresql" value="100"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
  </status>
</cib>
