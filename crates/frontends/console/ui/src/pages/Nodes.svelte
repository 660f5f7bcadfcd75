<script lang="ts">
  // The survival table: what each node runs, and what would happen if it were lost now.
  import { onDestroy, untrack } from 'svelte';
  import { SvelteMap } from 'svelte/reactivity';
  import NodeActions from '../forms/NodeActions.svelte';
  import { linkTo } from '../lib/address.svelte';
  import { oneAtATime, route, type Refusal } from '../lib/server';
  import { nodeNames, read, shared } from '../lib/state.svelte';
  import type { Effects, HostChecks as Table, NodeRow } from '../lib/types';
  import { count } from '../lib/words';
  import Act from '../parts/Act.svelte';
  import Data from '../parts/Data.svelte';
  import Fencing from '../parts/Fencing.svelte';
  import HostChecks from '../parts/HostChecks.svelte';
  import Names from '../parts/Names.svelte';

  type Loss = { tone: string; badge: string; lines: string[] };
  const losses = new SvelteMap<string, Loss>();
  const { maintenance, rights, votes } = $derived(shared.cluster);
  let isShown = true;
  onDestroy(() => (isShown = false));

  function summary({ services }: Effects): Loss {
    const [down, interrupted] = ['down', 'interrupted'].map((kind) => services.filter((it) => it.kind === kind));
    const lines = [...down.map((it) => `${it.resource} stays down`), ...interrupted.map((it) => `${it.resource} ${it.text} (${it.detail})`)];
    if (down.length) return { tone: 'bad', badge: count(down.length, 'stays down', 'stay down'), lines };
    return { tone: 'good', badge: interrupted.length ? `recovers, ${interrupted.length} interrupted` : 'no service is interrupted', lines };
  }

  // each is a plan of the whole cluster, so one after the other
  const assess = oneAtATime(async () => {
    for (const name of nodeNames()) {
      if (!isShown) return;
      await read<Effects>(route('loss', name)).then(
        (effects) => losses.set(name, summary(effects)),
        (error: Refusal) => error.status === 409 && losses.set(name, { tone: 'bad', badge: 'no recovery', lines: [error.message] }),
      );
    }
  });

  $effect(() => {
    void shared.overview;
    void untrack(assess);
  });
</script>

<div class="bar">
  <h1 class="grow">Nodes</h1>
  <span class="quiet">{votes}</span>
  <Act
    label={maintenance ? 'End cluster maintenance' : 'Cluster maintenance'}
    title={maintenance ? 'End maintenance of the cluster' : 'Put the cluster in maintenance'}
    configures
    wish={{ do: 'set', of: 'options', values: [['maintenance-mode', String(!maintenance)]] }}
  />
</div>
<Data path={route('nodes')}>
  {#snippet children(nodes: NodeRow[])}
    <div class="card">
      <table class="stacked">
        <thead><tr><th>Node</th><th>State</th><th>Resources</th><th>If it is lost</th><th>Fencing</th>{#if rights.write_some}<th>Actions</th>{/if}</tr></thead>
        <tbody>
          {#each nodes as node}
            {const loss = $derived(losses.get(node.name))}
            <tr>
              <th scope="row">
                <a href={linkTo('node', node.name)}>{node.name}</a> <small>{node.dc ? 'DC' : node.kind === 'member' ? '' : node.kind}</small>
                {#each node.addresses.filter((it) => it !== node.name) as address}<small class="block">{address}</small>{/each}
              </th>
              <td data-title="State"><span class="pill {node.tone}">{node.state}</span>{#each node.dead_links as text}<small class="block bad">{text}</small>{/each}</td>
              <td data-title="Resources"><Names names={node.running} most={3} /></td>
              <td data-title="If it is lost">
                {#if !node.online}<small>not online</small>
                {:else if loss}
                  <span class="pill {loss.tone}">{loss.badge}</span>
                  {#each loss.lines.slice(0, 3) as line}<small class="block">{line}</small>{/each}
                  {#if loss.lines.length > 3}<small>and {loss.lines.length - 3} more</small>{/if}
                {:else}<small aria-busy="true">calculating</small>{/if}
              </td>
              <td data-title="Fencing"><Fencing {node} /></td>
              {#if rights.write_some}<td><div class="bar"><NodeActions it={node} /></div></td>{/if}
            </tr>
          {/each}
        </tbody>
      </table>
      <p><small>Times count from when the loss is detected, and assume that fencing works. <code>systole survive</code> also simulates network, device and double failures.</small></p>
    </div>
  {/snippet}
</Data>
<Data path={route('checks')}>
  {#snippet children(table: Table)}
    {#if table.services.length}<HostChecks {table} />{/if}
  {/snippet}
</Data>
