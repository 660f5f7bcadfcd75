<script lang="ts">
  // What, where, why, then everything else.
  import ResourceActions from '../forms/ResourceActions.svelte';
  import StartStop from '../forms/StartStop.svelte';
  import WhatIf from '../forms/WhatIf.svelte';
  import { linkTo } from '../lib/address.svelte';
  import { route } from '../lib/server';
  import { shared } from '../lib/state.svelte';
  import type { ResourcePage } from '../lib/types';
  import { placesOf, when } from '../lib/words';
  import Availability from '../parts/Availability.svelte';
  import Budgets from '../parts/Budgets.svelte';
  import Card from '../parts/Card.svelte';
  import Data from '../parts/Data.svelte';
  import Fold from '../parts/Fold.svelte';
  import Lines from '../parts/Lines.svelte';
  import Matrix from '../parts/Matrix.svelte';
  import Places from '../parts/Places.svelte';
  import Runs from '../parts/Runs.svelte';
  import Sentences from '../parts/Sentences.svelte';
  import Stores from '../parts/Stores.svelte';
  import Why from '../parts/Why.svelte';
  import ResourceSettings from './ResourceSettings.svelte';

  const { id }: { id: string } = $props();
  const FIRST = 6;
  const { rows, nodes, stores } = $derived(shared.cluster);
</script>

<Data path={route('resource', id)}>
  {#snippet children(page: ResourcePage)}
    {const row = $derived(rows.find((it) => it.id === id) ?? rows.find((it) => page.inside.includes(it.id)))}
    {const places = $derived(placesOf(row, nodes))}
    <div class="bar">
      <div class="grow">
        <small class="crumbs"><a href="#/resources">Resources</a>{#each [...page.inside].reverse() as it}<a href={linkTo('resource', it)}>{it}</a>{/each}</small>
        <div class="bar">
          <h1>{id}</h1>
          {#if row}<span class="pill {row.tone}">{row.state}</span>{/if}
          <Places {row} {nodes} />
          {#if places.length && page.since}<small>since {when(page.since * 1000)}</small>{/if}
        </div>
        <p class="quiet">{page.agent ?? page.kind}{page.template ? `, from the template ${page.template}` : ''}{page.description ? ` · ${page.description}` : ''}</p>
      </div>
      <div class="bar"><StartStop it={page} /><ResourceActions it={page} /></div>
    </div>
    {#if !page.agent}<div class="card"><Matrix rows={rows.filter((it) => it === row || page.members.includes(it.id))} {nodes} /></div>{/if}
    <Stores stores={stores.filter((it) => it.resources.includes(id))} />
    <div class="columns">
      <div>
        {#if !places.length}<Card title="Why it is not running"><Why why={page.why} /></Card>{/if}
        {#if page.budgets.length || page.failures.length}
          <Card title="Failures">
            <Budgets budgets={page.budgets} />
            {#each page.failures as it}<p class="callout bad">{it.operation} on {it.node}: {it.result} {#if it.at}<time class="block">{when(it.at * 1000)}</time>{/if}</p>{/each}
          </Card>
        {/if}
        {#if page.availability && page.kind !== 'fence device'}<Card title="Outages"><Availability it={page.availability} named={!page.agent} /></Card>{/if}
        {#if page.timeline.length}
          <Card title="Log">
            <Lines lines={page.timeline.slice(0, FIRST)} />
            {#if page.timeline.length > FIRST}<Fold title="{page.timeline.length - FIRST} earlier"><Lines lines={page.timeline.slice(FIRST)} /></Fold>{/if}
          </Card>
        {/if}
        {#if places.length}<Card title="Placement"><Why why={page.why} /></Card>{/if}
        <Card title="Constraints">
          {#snippet tools()}<a class="button" href={linkTo('constraints', page.inside.at(-1) ?? id)}>Diagram</a>{/snippet}
          <Sentences sentences={page.constraints} />
        </Card>
        <Card title="What if"><WhatIf {page} /></Card>
        {#if page.runs.length}<Card title="Recent operations"><Runs runs={page.runs} by={(it) => `${page.agent ? '' : `of ${it.resource} `}on ${it.node}`} /></Card>{/if}
      </div>
      <div><ResourceSettings {page} /></div>
    </div>
  {/snippet}
</Data>
