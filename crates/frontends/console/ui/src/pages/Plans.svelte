<script lang="ts">
  // Past plans. From a saved input the console shows the state, the scores and the graph of that moment.
  import { linkOn, linkTo } from '../lib/address.svelte';
  import { period, routeInPeriod } from '../lib/period';
  import { shared } from '../lib/state.svelte';
  import type { Plan } from '../lib/types';
  import { when } from '../lib/words';
  import Card from '../parts/Card.svelte';
  import Data from '../parts/Data.svelte';
  import Replay from '../parts/Replay.svelte';
  import Stepper from '../parts/Stepper.svelte';

  const { item }: { item: number } = $props();
  // the address may come from another node, whose clock differs a little
  const distance = (it: Plan) => Math.abs(it.time_ms - item);
  const nearest = (plans: Plan[]) => plans.filter((it) => distance(it) < 5000).sort((a, b) => distance(a) - distance(b))[0];
</script>

<Data path={routeInPeriod('plans')}>
  {#snippet children(plans: Plan[])}
    {const plan = $derived(nearest(plans))}
    {#if plan}
      <Card title="Transition {plan.number}: {plan.reason}">
        {#snippet tools()}<Stepper tab="plans" all={plans.map((it) => it.time_ms)} current={plan.time_ms} />{/snippet}
        <p class="quiet">Computed by {plan.dc || 'the DC'}, {when(plan.time_ms)}</p>
        {#if plan.summary.length}<pre>{plan.summary.join('\n')}</pre>{/if}
        {#if !plan.file}
          <p class="callout plain">
            This node does not have the scheduler input, so it cannot show the scores and the graph.
            {#if plan.dc && plan.dc !== shared.cluster.node}<a href={linkOn(plan.dc)}>Open it on {plan.dc}.</a>{/if}
          </p>
        {/if}
      </Card>
      {#if plan.file}<Replay file={plan.file} />{/if}
    {:else}
      <div class="card">
        {#if item}<p class="callout notable">This node has no record of that transition.</p>{/if}
        <table class="stacked">
          <thead><tr><th>Transition</th><th>Time</th><th>Reason</th><th>Changes</th></tr></thead>
          <tbody>
            {#each plans as it}
              <tr>
                <th scope="row"><a href={`${linkTo('history', 'plans', it.time_ms)}?${period()}`}>Transition {it.number}</a></th>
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
