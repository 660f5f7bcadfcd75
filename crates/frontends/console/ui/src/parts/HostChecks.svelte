<script lang="ts">
  // The table of `systole verify`: whether each node could take each service.
  import { linkTo } from '../lib/address.svelte';
  import type { HostChecks } from '../lib/types';
  import { when } from '../lib/words';
  import Card from './Card.svelte';
  import Scroll from './Scroll.svelte';

  const { table }: { table: HostChecks } = $props();
  const TONES = { active: 'good', ready: 'good', untried: 'plain', unknown: 'plain', offline: 'plain', warning: 'notable', failed: 'bad' };
  /** With more services, those that pass everywhere are left out at first. */
  const FEW = 30;
  let showsAll = $state(false);
  const notable = $derived(table.services.filter((row) => Object.values(row.nodes).some((cell) => cell.issues.length)));
  const rows = $derived(showsAll || table.services.length <= FEW ? table.services : notable);
</script>

<Card title="Host checks">
  <Scroll label="Services and nodes">
    <table>
      <thead>
        <tr>
          <th>Service</th>
          {#each table.nodes as node (node.name)}<th>{node.name}<small class="block">{node.checked ? when(node.checked * 1000) : 'not checked'}</small></th>{/each}
        </tr>
      </thead>
      <tbody>
        {#each rows as row (row.id)}
          <tr>
            <th scope="row"><a href={linkTo('resource', row.id)}>{row.id}</a></th>
            {#each table.nodes as node (node.name)}
              {const cell = $derived(row.nodes[node.name])}
              <td>
                {#if cell}
                  {const state = $derived(cell.untried && cell.state === 'ready' ? 'untried' : cell.state)}
                  <span class="pill {TONES[state]}">{state}</span>
                  {#each cell.issues as issue, index (index)}<small class="block">{issue.text}{issue.impact === 'elsewhere' ? '' : `: ${issue.fix}`}</small>{/each}
                  {#each cell.accepted as issue, index (index)}<small class="block">{issue.text} (accepted)</small>{/each}
                  {#each cell.notes as note, index (index)}<small class="block">{note}</small>{/each}
                  {#if cell.state === 'ready'}<small class="block">{cell.last_ran ? `last ran ${when(cell.last_ran * 1000)}` : 'no start on record'}</small>{/if}
                {:else}<small>not allowed</small>{/if}
              </td>
            {/each}
          </tr>
        {/each}
      </tbody>
    </table>
  </Scroll>
  <p class="bar">
    <small class="grow">Each host repeats these checks every five minutes. <code>systole verify</code> repeats them now, with the services' own tests. Only a start proves an untried node: <code>systole roll</code> is a failover drill.</small>
    {#if rows.length < table.services.length}<button onclick={() => (showsAll = true)}>Show {table.services.length - rows.length} that pass</button>{/if}
  </p>
</Card>
