<script lang="ts">
  // One card for one cause.
  import Choice from '../forms/Choice.svelte';
  import { linkTo, parameter } from '../lib/address.svelte';
  import { routeInPeriod } from '../lib/period';
  import { shared } from '../lib/state.svelte';
  import type { Incident } from '../lib/types';
  import { clock, count, duration, when } from '../lib/words';
  import Data from '../parts/Data.svelte';
  import Names from '../parts/Names.svelte';

  const { item }: { item: number } = $props();
  const only = parameter('only');
  const fits = (it: Incident) => (item ? it.time_ms === item : it.failure || !only.value);

  function outcome(it: Incident) {
    const gaps = Object.values(it.gaps);
    return gaps.length ? `${count(gaps.length, 'service')} interrupted, longest downtime ${duration(Math.max(...gaps))}` : count(it.steps.length + it.more, 'step');
  }

  const MARGIN_MS = 300_000;
  const logsOf = (it: Incident) => `#/history/reports?from=${it.time_ms - MARGIN_MS}&to=${(it.steps.at(-1) ?? it).time_ms + MARGIN_MS}`;
</script>

{#if !item}
  <div class="bar">
    <Choice label="Causes" none="failures and changes" names={['failures']} bind:value={only.value} />
  </div>
{/if}
<Data path={item ? `/data/incidents?to=${item}` : routeInPeriod('incidents')}>
  {#snippet children(incidents: Incident[])}
    {#each incidents.filter(fits) as it, index}
      <article class="card" aria-label={it.cause}>
        <div class="bar">
          <h2 class="grow"><i class="sign {it.failure ? 'bad' : 'plain'}"></i>{it.cause}</h2>
          {#if it.failure && it.stayed_down.length}<span class="pill bad">not recovered</span><Names names={it.stayed_down} most={3} />{/if}
          {#if it.open}<span class="pill notable">ongoing</span>{/if}
          <a href={linkTo('history', 'incidents', it.time_ms)}><time>{when(it.time_ms)}</time></a>
        </div>
        <details open={it.failure || index === 0}>
          <summary>{outcome(it)}</summary>
          <ol class="timeline">
            {#each it.steps as step}
              <li class={{ bad: step.failure }}>
                <time>{clock(step.time_ms)}</time>
                {step.text}
                {#if step.down_ms !== null}<span class="pill notable">down {duration(step.down_ms)}</span>{/if}
              </li>
            {/each}
            {#if it.more}<li>and {it.more} more</li>{/if}
          </ol>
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
