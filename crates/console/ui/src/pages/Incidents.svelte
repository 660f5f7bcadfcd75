<script lang="ts">
  // One card for one cause.
  import Choice from '../forms/Choice.svelte';
  import { linkTo, parameter } from '../lib/address.svelte';
  import { download, route } from '../lib/server';
  import { shared } from '../lib/state.svelte';
  import type { Incident } from '../lib/types';
  import { clock, count, duration, when } from '../lib/words';
  import Data from '../parts/Data.svelte';
  import Names from '../parts/Names.svelte';

  const { item }: { item: number } = $props();
  const HOURS: Record<string, number> = { 'last hour': 1, 'last 24 hours': 24, 'last 7 days': 168 };
  const [period, only] = ['period', 'only'].map(parameter);
  const fits = (it: Incident) =>
    item ? it.time_ms === item : (it.failure || !only.value) && shared.cluster.time_ms - it.time_ms < (HOURS[period.value] ?? Infinity) * 3_600_000;

  function outcome(it: Incident) {
    const gaps = Object.values(it.gaps);
    return gaps.length ? `${count(gaps.length, 'service')} interrupted, longest gap ${duration(Math.max(...gaps))}` : count(it.steps.length + it.more, 'step');
  }

  function save(it: Incident) {
    const steps = [{ time_ms: it.time_ms, text: `${it.cause}: ${outcome(it)}`, down_ms: null }, ...it.steps];
    const lines = steps.map((step) => `${new Date(step.time_ms).toISOString()} ${step.text}${step.down_ms ? `, down ${duration(step.down_ms)}` : ''}\n`);
    download(`incident-${it.time_ms}.txt`, lines.join(''));
  }
</script>

{#if !item}
  <div class="bar">
    <Choice label="Period" none="all on record" names={Object.keys(HOURS)} bind:value={period.value} />
    <Choice label="Causes" none="failures and changes" names={['failures']} bind:value={only.value} />
  </div>
{/if}
<Data path={route('incidents')}>
  {#snippet children(incidents: Incident[])}
    {#each incidents.filter(fits) as it, index}
      <article class="card" aria-label={it.cause}>
        <div class="bar">
          <h2 class="grow"><i class="sign {it.failure ? 'bad' : 'plain'}"></i>{it.cause}</h2>
          {#if it.failure && it.stayed_down.length}<span class="pill bad">not started again</span><Names names={it.stayed_down} most={3} />{/if}
          {#if it.open}<span class="pill notable">not resolved yet</span>{/if}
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
            {#if it.plan}<a class="button" href={linkTo('history', 'plans', it.plan)}>Plan and scores of that moment</a>{/if}
            <button onclick={() => save(it)}>Save for support</button>
          </div>
        </details>
      </article>
    {:else}
      <p class="card quiet">This node has no such incident on record.</p>
    {/each}
  {/snippet}
</Data>
