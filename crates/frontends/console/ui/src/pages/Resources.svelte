<script lang="ts">
  // All objects of the configuration as a tree, templates and tags included.
  import Members from '../forms/Members.svelte';
  import ResourceActions from '../forms/ResourceActions.svelte';
  import StartStop from '../forms/StartStop.svelte';
  import Template from '../forms/Template.svelte';
  import { linkTo, parameter } from '../lib/address.svelte';
  import { shared } from '../lib/state.svelte';
  import Act from '../parts/Act.svelte';
  import Card from '../parts/Card.svelte';
  import Names from '../parts/Names.svelte';
  import Places from '../parts/Places.svelte';

  const filter = parameter('filter');
  const found = $derived(shared.cluster.objects.filter((it) => `${it.id} ${it.kind} ${it.agent ?? ''}`.toLowerCase().includes(filter.value.toLowerCase())));
  const others = $derived(found.filter((it) => ['tag', 'template'].includes(it.kind)));
  const rows = $derived(new Map(shared.cluster.rows.map((row) => [row.id, row])));
  const { rights, nodes } = $derived(shared.cluster);
  const isDevice = (it: { kind: string; inside: string[] }) => it.kind === 'fence device' && !it.inside.length;
  let expanded = $state('');
</script>

<div class="bar">
  <h1 class="grow">Resources</h1>
  <input type="search" aria-label="Filter" placeholder="Name, kind or agent" bind:value={filter.value} />
  {#if rights.write_all}<a class="button main" href="#/add/resource">New resource</a>{/if}
  <Members label="New group" kind="group" />
  <Members label="New tag" kind="tag" />
</div>
<div class="card">
  <table class="stacked">
    <thead><tr><th>Name</th><th class="desktop">Kind</th><th class="desktop">Agent</th><th>State</th><th>Runs on</th>{#if rights.write_some}<th>Actions</th>{/if}</tr></thead>
    <tbody>
      {#each found.filter((it) => !others.includes(it)).sort((one, other) => Number(isDevice(one)) - Number(isDevice(other))) as it (it.id)}
        {const row = $derived(rows.get(it.id))}
        <tr>
          <th scope="row" style:padding-left="{0.6 + 1.2 * it.inside.length}rem"><a href={linkTo('resource', it.id)}>{it.id}</a></th>
          <td class="desktop quiet">{it.kind}</td>
          <td class="desktop"><code>{it.agent}</code></td>
          <td>{#if row}<span class="pill unbroken {row.tone}">{row.state}</span>{/if}</td>
          <td><Places {row} {nodes} /></td>
          {#if rights.write_some}
            <td class="unbroken">
              <StartStop {it} />
              <button aria-label="More actions for {it.id}" aria-expanded={expanded === it.id} onclick={() => (expanded = expanded === it.id ? '' : it.id)}>More</button>
            </td>
          {/if}
        </tr>
        {#if expanded === it.id}<tr class="more"><td colspan="6"><div class="bar"><ResourceActions {it} /></div></td></tr>{/if}
      {:else}
        <tr><td colspan="5" class="quiet">{filter.value ? 'No resource matches.' : 'No resources yet.'}</td></tr>
      {/each}
    </tbody>
  </table>
</div>
{#if others.length}
  <Card title="Templates and tags">
    <ul class="list">
      {#each others as it (it.id)}
        <li>
          <span class="grow"><b>{it.id}</b> <small class="spaced">{it.kind}</small> <code>{it.agent}</code> <Names names={it.members} /></span>
          {#if it.kind === 'tag'}
            <Act label="Start" title="Start the members of {it.id}" wish={{ do: 'enable', resource: it.id }} />
            <Act label="Stop" title="Stop the members of {it.id}" wish={{ do: 'disable', resource: it.id }} />
            <Members label="Edit" kind="tag" existing={it} />
          {:else}<Template id={it.id} agent={it.agent!} />{/if}
          <Act label="Delete" configures title="Delete {it.id}" wish={{ do: 'remove', id: it.id }} />
        </li>
      {/each}
    </ul>
  </Card>
{/if}
