<script lang="ts">
  // One card for one cause.
  import Choice from '../forms/Choice.svelte';
  import { linkTo, parameter } from '../lib/address.svelte';
  import { routeInPeriod } from '../lib/period';
  import { shared } from '../lib/state.svelte';
  import type { Incident } from '../lib/types';
  import { clock, count, when } from '../lib/words';
  import Data from '../parts/Data.svelte';
  import Names from '../parts/Names.svelte';

  const { item }: { item: number } = $props();
  const only = parameter('only');
  // a link has the time at which this node recorded it; another node may have been earlier
  const SAME_MS = 3000;
  const fits = (it: Incident) => (item ? Math.abs(it.time_ms - item) <= SAME_MS : it.failure || !only.value);

  const stillDown = (it: Incident) => it.outages.filter((outage) => outage.ended_ms === null && !outage.in_gap).map((outage) => outage.service);

  function outcome(it: Incident) {
    const [longest] = [...it.outages].sort((one, other) => other.at_least_ms - one.at_least_ms);
    const services = new Set(it.outages.map((outage) => outage.service)).size;
    return longest ? `${count(services, 'service')} interrupted; ${longest.service} ${longest.length}` : count(it.steps.length + it.more, 'step');
  }

  /** The newest of each cause that repeats, with the earlier ones. */
  function grouped(incidents: Incident[]) {
    const all: Incident[][] = [];
    for (const it of incidents) all.at(-1)?.[0].cause === it.cause ? all.at(-1)!.push(it) : all.push([it]);
    return all;
  }

  const MARGIN_MS = 300_000;
  const logsOf = (it: Incident) => `#/history/reports?from=${it.time_ms - MARGIN_MS}&to=${(it.steps.at(-1) ?? it).time_ms + MARGIN_MS}`;
</script>

{#if !item}
  <div class="bar">
    <Choice label="Causes" none="failures and changes" names={['failures']} bind:value={only.value} />
  </div>
{/if}
<Data path={item ? `/data/incidents?to=${item + SAME_MS}` : routeInPeriod('incidents')}>
  {#snippet children(incidents: Incident[])}
    {#each grouped(incidents.filter(fits)) as [it, ...earlier], index}
      <article class="card" aria-label={it.cause}>
        <div class="bar">
          <h2 class="grow"><i class="sign {it.failure ? 'bad' : 'plain'}"></i>{it.cause}</h2>
          {#if earlier.length}<span class="pill notable">{earlier.length + 1} times</span>{/if}
          {#if it.failure && stillDown(it).length}<span class="pill bad">not recovered</span><Names names={stillDown(it)} most={3} />{/if}
          {#if it.open}<span class="pill notable">ongoing</span>{/if}
          <a href={linkTo('history', 'incidents', it.time_ms)}><time>{when(it.time_ms)}</time></a>
        </div>
        <details open={it.failure || index === 0}>
          <summary>{outcome(it)}</summary>
          {#each it.evidence as text}<p class="callout notable said">{text}</p>{/each}
          <ol class="timeline">
            {#each it.steps as step}
              <li class={{ bad: step.failure }}>
                <time>{clock(step.time_ms)}</time>
                {#if step.changes}decided: {#each step.changes as change}<span class={{ block: step.changes.length > 1 }}>{change}</span>{/each}{:else}{step.text}{/if}
              </li>
            {/each}
            {#if it.more}<li>and {it.more} more</li>{/if}
          </ol>
          {#each it.outages.slice(0, 20) as outage}
            <p><a href={linkTo('resource', outage.service)}>{outage.service}</a> <span class="pill {outage.ended_ms === null && it.failure ? 'bad' : 'notable'}">{outage.length}</span>{#if outage.obstacle} <span>kept down by: {outage.obstacle}</span>{/if}</p>
          {/each}
          {#each it.unknown as text}<p class="quiet">Unknown: {text}.</p>{/each}
          {#each it.prevention as text}<p class="quiet">{text}.</p>{/each}
          {#if earlier.length}<p>Earlier: {#each earlier as other}<a class="spaced" href={linkTo('history', 'incidents', other.time_ms)}>{when(other.time_ms)}</a>{/each}</p>{/if}
          <div class="bar">
            {#if it.plan}<a class="button" href={linkTo('history', 'plans', it.plan)}>Transition and scores</a>{/if}
            {#if shared.cluster.rights.write_all}<a class="button" href={logsOf(it)}>Logs and report</a>{/if}
          </div>
        </details>
      </article>
    {:else}
      <p class="card quiet">No matching incidents.</p>
    {/each}
  {/snippet}
</Data>
