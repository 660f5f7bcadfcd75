<script lang="ts">
  // The outages of a resource on a time axis, and the latest as a list. Even a short one is wide enough to see.
  import { linkTo } from '../lib/address.svelte';
  import type { Availability } from '../lib/types';
  import { count, when } from '../lib/words';

  const { it, named }: { it: Availability; named: boolean } = $props();
  const LISTED = 5;
  const share = (ms: number) => (100 * (ms - it.from_ms)) / Math.max(it.to_ms - it.from_ms, 1);
</script>

<div class="axis" role="img" aria-label="{count(it.outages.length, 'outage')} since {when(it.from_ms)}">
  {#each it.outages as outage, index (index)}
    {const left = $derived(Math.max(share(outage.last_seen_ms ?? outage.began_ms), 0))}
    <i class={outage.failure ? 'bad' : 'notable'} style:left="min({left}%, 100% - 4px)" style:width="{share(outage.ended_ms ?? it.to_ms) - left}%" title="{when(outage.began_ms)}: {outage.length}"></i>
  {/each}
</div>
<p class="bar"><small class="grow">{when(it.from_ms)}</small><small>{when(it.to_ms)}</small></p>
<ul class="lines">
  {#each it.outages.slice(0, LISTED) as outage, index (index)}
    <li>
      <a href={linkTo('history', 'incidents', outage.incident)}><time>{when(outage.began_ms)}</time></a>
      <span><b class={{ bad: outage.failure }}>{named ? `${outage.service} ` : ''}{outage.length}</b>: {outage.cause}</span>
    </li>
  {:else}
    <li class="quiet">No outage is on record.</li>
  {/each}
  {#if it.outages.length > LISTED}<li><a href="#/history">{it.outages.length - LISTED} more in the history</a></li>{/if}
</ul>
