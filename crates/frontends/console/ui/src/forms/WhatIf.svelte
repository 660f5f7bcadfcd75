<script lang="ts">
  // Simulations around one resource, now or at the moment of a saved plan. They take no right to change anything.
  import { nodeNames, simulate } from '../lib/state.svelte';
  import type { ResourcePage, Wish } from '../lib/types';
  import Fold from '../parts/Fold.svelte';
  import Choice from './Choice.svelte';

  const { page, plan }: { page: ResourcePage; plan?: string } = $props();
  const resource = $derived(page.id);
  const running = $derived(page.why.filter((it) => it.active_on.length).slice(0, 3));
  let node = $state('');
  let score = $state('100');
  const ask = (what: string, wish: Wish) => simulate({ title: `What if ${what}`, wish }, plan);

  function weigh(event: SubmitEvent) {
    event.preventDefault();
    const id = page.constraints.find((it) => it.simple && it.node === node && it.resources[0] === resource)?.id;
    ask(`${resource} has the score ${score} for ${node}`, { do: 'location', id, resource, node, score });
  }
</script>

{#snippet question(what: string, wish: Wish)}<button onclick={() => ask(what, wish)}>{what}</button>{/snippet}

<div class="bar">
  {#each running.map((it) => [it.id.split(':')[0], it.active_on[0]]) as [resource, node]}
    {@render question(`${resource} fails on ${node}`, { do: 'fail', resource, node })}
  {/each}
  {#each new Set(running.flatMap((it) => it.active_on)) as node}{@render question(`${node} is lost`, { do: 'lose', node })}{/each}
  {@render question(`${resource} is ${running.length ? 'stopped' : 'started'}`, { do: running.length ? 'disable' : 'enable', resource })}
</div>
<Fold title="A score changes">
  <form class="bar" onsubmit={weigh}>
    <Choice label="Node" names={nodeNames()} bind:value={node} />
    <label>Score <input size="8" bind:value={score} required /></label>
    <button>Simulate</button>
  </form>
</Fold>
