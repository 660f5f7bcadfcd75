<script lang="ts">
  // Past plans. From a saved input the console shows the state, the scores and the graph of that moment.
  import Choice from '../forms/Choice.svelte';
  import WhatIf from '../forms/WhatIf.svelte';
  import { linkOn, linkTo, parameter } from '../lib/address.svelte';
  import { ask, download, route } from '../lib/server';
  import { shared } from '../lib/state.svelte';
  import type { Plan, Replay, ResourcePage } from '../lib/types';
  import { when } from '../lib/words';
  import Card from '../parts/Card.svelte';
  import Data from '../parts/Data.svelte';
  import Fold from '../parts/Fold.svelte';
  import Graph from '../parts/Graph.svelte';
  import Matrix from '../parts/Matrix.svelte';
  import Stepper from '../parts/Stepper.svelte';
  import Why from '../parts/Why.svelte';

  const { item }: { item: number } = $props();
  const resource = parameter('resource');
  // the address may come from another node, whose clock differs a little
  const distance = (it: Plan) => Math.abs(it.time_ms - item);
  const nearest = (plans: Plan[]) => plans.filter((it) => distance(it) < 5000).sort((a, b) => distance(a) - distance(b))[0];
  const isSame = (it: Replay) => String([...it.steps].sort()) === String([...it.today].sort());
  const save = async (file: string) => download(file.replace('.bz2', '.xml'), await ask<string>(route('cib', '', file)));
</script>

{#snippet steps(all: string[])}<ol>{#each all as step}<li>{step}</li>{:else}<li>Nothing starts or stops.</li>{/each}</ol>{/snippet}

{#snippet moment(file: string, replay: Replay)}
  {const ids = $derived(replay.rows.map((row) => row.id))}
  {const id = $derived(resource.value || (ids.find((id) => replay.affected.includes(id)) ?? ids[0]))}
  <div class="columns">
    <div>
      <Card title="Scores of that moment">
        {#snippet tools()}<Choice label="Resource" names={ids} bind:value={() => id, (id) => (resource.value = id)} />{/snippet}
        <Data fixed path={route('resource', id, file)}>
          {#snippet children(page: ResourcePage)}<Why why={page.why} past /><h3>What if, at that moment</h3><WhatIf {page} plan={file} />{/snippet}
        </Data>
      </Card>
      <Card title="Would it go the same way today?">
        {#if isSame(replay)}<p class="callout good">Yes: today's configuration leads to the same steps.</p>
        {:else}<p class="callout notable">No: with today's configuration these would be the steps.</p>{@render steps(replay.today)}{/if}
        {#if replay.differences.length}<Fold title="Changed since"><ul>{#each replay.differences as text}<li>{text}</li>{/each}</ul></Fold>{/if}
        <Fold title="The configuration of that moment">
          <Data fixed path={route('text', '', file)}>{#snippet children(text: string)}<pre>{text}</pre>{/snippet}</Data>
        </Fold>
      </Card>
    </div>
    <div>
      <Card title="Steps">
        {#snippet tools()}<button title="without secrets" onclick={() => save(file)}>Download the input</button>{/snippet}
        {#if replay.graph.length}<Graph actions={replay.graph} />{/if}
        <details open={!replay.graph.length}><summary>As a list</summary>{@render steps(replay.steps)}</details>
      </Card>
    </div>
  </div>
  <Card title="State before the plan"><Matrix rows={replay.rows} nodes={replay.nodes} /></Card>
{/snippet}

<Data path={route('plans')}>
  {#snippet children(plans: Plan[])}
    {const plan = $derived(nearest(plans))}
    {#if plan}
      <Card title="Plan {plan.number}: {plan.reason}">
        {#snippet tools()}<Stepper tab="plans" all={plans.map((it) => it.time_ms)} current={plan.time_ms} />{/snippet}
        <p class="quiet">Made by {plan.dc || 'the DC'}, {when(plan.time_ms)}</p>
        {#if plan.summary.length}<pre>{plan.summary.join('\n')}</pre>{/if}
        {#if !plan.file}
          <p class="callout plain">
            This node does not have the input of this plan, which scores and graph are made from.
            {#if plan.dc && plan.dc !== shared.cluster.node}<a href={linkOn(plan.dc)}>Open it on {plan.dc}.</a>{/if}
          </p>
        {/if}
      </Card>
      {#if plan.file}<Data fixed path={route('replay', '', plan.file)}>{#snippet children(replay: Replay)}{@render moment(plan.file!, replay)}{/snippet}</Data>{/if}
    {:else}
      <div class="card">
        {#if item}<p class="callout notable">This node has no record of that plan.</p>{/if}
        <table class="stacked">
          <thead><tr><th>Plan</th><th>When</th><th>Because</th><th>Changes</th></tr></thead>
          <tbody>
            {#each plans as it}
              <tr>
                <th scope="row"><a href={linkTo('history', 'plans', it.time_ms)}>Plan {it.number}</a></th>
                <td><time>{when(it.time_ms)}</time></td>
                <td>{it.reason}</td>
                <td>{#each it.summary.slice(0, 3) as line}<small class="block">{line}</small>{/each}{#if it.summary.length > 3}<small>and more</small>{/if}</td>
              </tr>
            {/each}
          </tbody>
        </table>
      </div>
    {/if}
  {/snippet}
</Data>
