<script lang="ts">
  import Choice from '../forms/Choice.svelte';
  import Constraint from '../forms/Constraint.svelte';
  import { go, parameter } from '../lib/address.svelte';
  import { CONSTRAINTS } from '../lib/definition';
  import { route } from '../lib/server';
  import { resourceNames } from '../lib/state.svelte';
  import type { Attention, Sentence } from '../lib/types';
  import Attentions from '../parts/Attentions.svelte';
  import Card from '../parts/Card.svelte';
  import Data from '../parts/Data.svelte';
  import Neighbours from '../parts/Neighbours.svelte';
  import Sentences from '../parts/Sentences.svelte';

  const { around }: { around: string } = $props();
  const KINDS = Object.keys(CONSTRAINTS) as Sentence['kind'][];
  const filter = parameter('filter');
  const fits = (it: { resources: string[]; text: string; id?: string }) =>
    (!around || it.resources.includes(around)) && `${it.id} ${it.text}`.toLowerCase().includes(filter.value.toLowerCase());
</script>

<div class="bar">
  <h1 class="grow">Constraints</h1>
  <Choice label="Show" none="all resources" names={resourceNames()} bind:value={() => around, (id) => go('constraints', id)} />
  <input type="search" aria-label="Filter" placeholder="Filter" bind:value={filter.value} />
</div>
<Data path={route('constraints')}>
  {#snippet children(all: Sentence[])}
    {#if around}<Card title="Dependencies of {around}"><Neighbours {around} sentences={all} /></Card>{/if}
    {#each KINDS as kind}
      <Card title={CONSTRAINTS[kind]}>
        {#snippet tools()}<Constraint {kind} about={around} />{/snippet}
        <Sentences sentences={all.filter((it) => it.kind === kind && fits(it))} />
      </Card>
    {/each}
  {/snippet}
</Data>
<Data path={route('advice')}>
  {#snippet children(advice: Attention[])}
    {#if advice.some(fits)}<Card title="Suggestions"><Attentions items={advice.filter(fits)} tone="notable" /></Card>{/if}
  {/snippet}
</Data>
