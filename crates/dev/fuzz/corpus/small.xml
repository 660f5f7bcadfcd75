<cib admin_epoch="0" epoch="1" num_updates="0" validate-with="pacemaker-3.9" have-quorum="1">
<configuration><crm_config><cluster_property_set id="o"><nvpair id="o-f" name="stonith-enabled" value="false"/>
</cluster_property_set></crm_config><nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources>
<group id="g"><primitive id="a" class="ocf" provider="pacemaker" type="Dummy"><operations>
<op id="a-m" name="monitor" interval="10s"/></operations></primitive>
<primitive id="b" class="ocf" provider="pacemaker" type="Dummy"/></group>
<clone id="c"><meta_attributes id="c-m"><nvpair id="c-m-p" name="promotable" value="true"/></meta_attributes>
<primitive id="s" class="ocf" provider="pacemaker" type="Stateful"/></clone></resources><constraints>
<rsc_location id="l" rsc="g" node="n1" score="50"/><rsc_order id="o1" first="c" first-action="promote" then="g"/>
<rsc_colocation id="co" rsc="g" with-rsc="c" with-rsc-role="Promoted" score="INFINITY"/></constraints></configuration>
<status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1">
<lrm_resources><lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="a_last_0"
operation_key="a_start_0" operation="start" transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x" call-id="3"
rc-code="0" op-status="0" interval="0"/></lrm_resource></lrm_resources></lrm></node_state></status></cib>
