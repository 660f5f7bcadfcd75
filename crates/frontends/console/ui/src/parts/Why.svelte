<script lang="ts">
  // Why a resource is where it is: obstacles with their fixes, then each node's score and what it is made of.
  import type { Why } from '../lib/types';
  import { count, prose } from '../lib/words';
  import Attentions from './Attentions.svelte';
  import Fold from './Fold.svelte';

  const { why, past = false }: { why: Why[]; past?: boolean } = $props();
  const FIRST = 5;
  const lead = $derived(why.find((it) => it.obstacles.length) ?? why.find((it) => it.failover.length) ?? why[0]);
  const title = (it: Why) => `${it.id}: ${it.active_on.length ? `on ${it.active_on.join(', ')}` : 'not running'}`;
</script>

{#snippet sums(nodes: Why['nodes'])}
  <table class="sums">
    <tbody>
      {#each nodes as node}
        <tr class={{ chosen: node.chosen }}>
          <th scope="row">{node.name}{#if node.chosen}<small class="block good">chosen</small>{/if}</th>
          <td class="number">{node.score.replace('INFINITY', '∞')}</td>
          <td>
            {#if node.unavailable}<div class="notable">unavailable: {node.unavailable}</div>{/if}
            {#each node.parts as [amount, cause]}<div><code>{amount}</code> {prose(cause)}</div>
            {:else}{#if !node.unavailable}<span class="quiet">no preference</span>{/if}{/each}
            {#each node.promotion as [amount, cause]}<div><code>{amount}</code> for promotion: {prose(cause)}</div>{/each}
          </td>
        </tr>
      {/each}
    </tbody>
  </table>
{/snippet}

{#snippet part(it: Why)}
  <Attentions items={it.obstacles} tone="bad" {past} />
  <Attentions items={it.failover} tone="notable" {past} />
  {@render sums(it.nodes.slice(0, FIRST))}
  {#if it.nodes.length > FIRST}<Fold title={count(it.nodes.length - FIRST, 'more node')}>{@render sums(it.nodes.slice(FIRST))}</Fold>{/if}
  {#each it.remarks as text}<p class="notable">{prose(text)}</p>{/each}
  {#if it.outlook}<p class="quiet sentence">{it.outlook}</p>{/if}
{/snippet}

{#if why.length > 1}<h3>{title(lead)}</h3>{/if}
{#if lead}{@render part(lead)}{/if}
{#each why.filter((it) => it !== lead) as it}<Fold title={title(it)}>{@render part(it)}</Fold>{/each}
