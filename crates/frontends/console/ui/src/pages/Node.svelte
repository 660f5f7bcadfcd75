<script lang="ts">
  import Form from '../forms/Form.svelte';
  import NodeActions from '../forms/NodeActions.svelte';
  import Stages from '../forms/Stages.svelte';
  import Values from '../forms/Values.svelte';
  import { route } from '../lib/server';
  import { resourceNames, shared, simulate } from '../lib/state.svelte';
  import type { Effects as Loss, NodePage } from '../lib/types';
  import Act from '../parts/Act.svelte';
  import Budgets from '../parts/Budgets.svelte';
  import Card from '../parts/Card.svelte';
  import Data from '../parts/Data.svelte';
  import Effects from '../parts/Effects.svelte';
  import Fencing from '../parts/Fencing.svelte';
  import Lines from '../parts/Lines.svelte';
  import Names from '../parts/Names.svelte';
  import Pairs from '../parts/Pairs.svelte';
  import Runs from '../parts/Runs.svelte';

  const { name: node }: { name: string } = $props();
  let levels = $state<string[][]>([]);
  let original: string[][] = [];
  let off = $state(false);
</script>

<Data path={route('node', node)}>
  {#snippet children(page: NodePage)}
    <div class="bar">
      <div class="grow">
        <small class="crumbs"><a href="#/nodes">Nodes</a></small>
        <div class="bar">
          <h1>{node}</h1>
          <span class="pill {page.tone}">{page.state}</span>
          {#if page.dc || page.kind !== 'member'}<span class="pill plain">{page.dc ? 'DC' : `${page.kind} node`}</span>{/if}
        </div>
      </div>
      <NodeActions it={page} />
      <Act label="Refresh" title="Refresh all resources on {node}" wish={{ do: 'look-again', node }} />
      <Form label="Fence" danger title="Fence {node}" proposal={() => ({ title: `${off ? 'Power off' : 'Reset'} ${node}`, wish: { do: 'fence', node, off } })}>
        <label class="check"><input type="checkbox" bind:checked={off} /> Leave it powered off</label>
      </Form>
      {#if !page.online}<Act label="Confirm fencing" danger title="Confirm that {node} is off" wish={{ do: 'confirm-fenced', node }} />{/if}
    </div>
    <div class="columns">
      <div>
        {#if page.online}
          <Card title="If it is lost">
            {#snippet tools()}
              {const what = $derived(page.standby ? 'leaves standby' : 'goes into standby')}
              <button onclick={() => simulate({ title: `What if ${node} ${what}`, wish: { do: 'standby', node, on: !page.standby } })}>What if it {what}</button>
            {/snippet}
            <Data path={route('loss', node)}>{#snippet children(effects: Loss)}<Effects {effects} />{/snippet}</Data>
          </Card>
        {/if}
        <Card title="Resources">{#if page.running.length}<Names names={page.running} most={200} />{:else}<p class="quiet">None.</p>{/if}</Card>
        {#if page.budgets.length}<Card title="Failures"><Budgets budgets={page.budgets} /></Card>{/if}
        {#if page.runs.length}<Card title="Recent operations"><Runs runs={page.runs} by={(it) => `of ${it.resource}`} /></Card>{/if}
        {#if page.timeline.length}<Card title="Recent events"><Lines lines={page.timeline} /></Card>{/if}
      </div>
      <div>
        <Card title="Fencing">
          {#snippet tools()}
            <Form
              label="Levels"
              configures
              title="Fencing levels of {node}"
              prepare={() => (levels = structuredClone((original = page.levels)))}
              proposal={() => ({ title: `Change the fencing levels of ${node}`, wish: { do: 'set-levels', node, levels, original } })}
            >
              <p class="quiet">Levels are tried in order until one works. All devices of a level must succeed, as with two power supplies.</p>
              <Stages bind:stages={levels} names={resourceNames((it) => it.kind === 'fence device')} noun="level" several repeats />
            </Form>
            {#if page.online && page.fenced_by.length}<Act label="Test" title="Reset {node} as a test" wish={{ do: 'test-fencing', node }} />{/if}
          {/snippet}
          <Fencing node={page} />
          {#each page.fencing_gaps as text}<p class="notable">{text}</p>{/each}
        </Card>
        <Card title="Cluster services">
          <Pairs pairs={[...page.services, ['Quorum', shared.cluster.votes ?? (shared.cluster.quorate ? 'yes' : 'no')]]} />
        </Card>
        <Card title="Utilization">
          {#snippet tools()}<Values what="utilization" of="node-utilization" id={node} set={page.utilization} />{/snippet}
          {#each page.utilization as [name, offered]}
            {const used = $derived(page.used[name] ?? 0)}
            <p class="bar"><progress aria-label={name} value={used} max={Number(offered) || 1}></progress> {name}: {used} of {offered}</p>
          {:else}<p class="quiet">No capacity is set.</p>{/each}
        </Card>
        <Card title="Attributes">
          {#snippet tools()}<Values what="attributes" of="node-attributes" id={node} set={page.attributes} />{/snippet}
          <Pairs pairs={page.attributes} none="No permanent attributes." />
          {#if page.transient.length}<h3>Transient attributes</h3><Pairs pairs={page.transient} />{/if}
        </Card>
      </div>
    </div>
  {/snippet}
</Data>
