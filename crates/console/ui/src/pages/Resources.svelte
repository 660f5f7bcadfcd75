<script lang="ts">
  // All objects of the configuration as a tree, templates and tags included.
  import Members from '../forms/Members.svelte';
  import Text from '../forms/Text.svelte';
  import { linkTo, parameter } from '../lib/address.svelte';
  import { shared } from '../lib/state.svelte';
  import { placesOf } from '../lib/words';
  import Act from '../parts/Act.svelte';
  import Card from '../parts/Card.svelte';
  import Names from '../parts/Names.svelte';

  const filter = parameter('filter');
  const found = $derived(shared.cluster.objects.filter((it) => `${it.id} ${it.kind} ${it.agent ?? ''}`.toLowerCase().includes(filter.value.toLowerCase())));
  const others = $derived(found.filter((it) => ['tag', 'template'].includes(it.kind)));
  const rows = $derived(new Map(shared.cluster.rows.map((row) => [row.id, row])));
</script>

<div class="bar">
  <h1 class="grow">Resources</h1>
  <input type="search" aria-label="Filter" placeholder="Name, kind or agent" bind:value={filter.value} />
  <Members label="New group" kind="group" />
  <Members label="New tag" kind="tag" />
</div>
<div class="card">
  <table>
    <thead><tr><th>Name</th><th class="desktop">Kind</th><th class="desktop">Agent</th><th>State</th><th>Runs on</th></tr></thead>
    <tbody>
      {#each found.filter((it) => !others.includes(it)) as it}
        {const row = $derived(rows.get(it.id))}
        <tr>
          <th scope="row" style:padding-left="{0.6 + 1.2 * it.inside.length}rem"><a href={linkTo('resource', it.id)}>{it.id}</a></th>
          <td class="desktop quiet">{it.kind}</td>
          <td class="desktop"><code>{it.agent}</code></td>
          <td>{#if row}<span class="pill {row.tone}">{row.state}</span>{/if}</td>
          <td><Names names={placesOf(row, shared.cluster.nodes)} place="node" most={3} /></td>
        </tr>
      {:else}
        <tr><td colspan="5" class="quiet">{filter.value ? 'No resource matches.' : 'No resource yet.'}</td></tr>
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
          {:else}<Text label="Edit" id={it.id} />{/if}
          <Act label="Remove" configures title="Remove {it.id}" wish={{ do: 'remove', id: it.id }} />
        </li>
      {/each}
    </ul>
  </Card>
{/if}
