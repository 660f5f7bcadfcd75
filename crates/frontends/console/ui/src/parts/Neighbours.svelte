<script lang="ts">
  // One resource between what it depends on and what depends on it. The sentences below the picture say the same.
  import { linkTo } from '../lib/address.svelte';
  import type { Sentence } from '../lib/types';
  import Scroll from './Scroll.svelte';

  const { around, sentences }: { around: string; sentences: Sentence[] } = $props();

  /** The resources one stage before or after it, with how they are tied to it. */
  function side(by: number) {
    const ties = new Map<string, Set<string>>();
    for (const it of sentences.filter((it) => ['order', 'together'].includes(it.kind) && it.resources.includes(around))) {
      const tie = it.kind === 'order' ? 'before' : it.strength.startsWith('-') ? 'apart' : 'same node';
      const stage = it.stages[it.stages.findIndex((stage) => stage.includes(around)) + by] ?? [];
      for (const name of stage) ties.set(name, (ties.get(name) ?? new Set<string>()).add(tie));
    }
    return [...ties].map(([name, words]) => ({ name, tie: [...words].join(', ') }));
  }
  const [left, right] = $derived([side(-1), side(1)]);
  const height = $derived(Math.max(left.length, right.length, 1) * 56 + 8);
  const y = (index: number, of: number) => (height * (index + 0.5)) / of;
  const ARROW = 'm-7 -4 l7 4 l-7 4';
</script>

{#snippet box(name: string, x: number, at: number)}
  <a href={linkTo(name === around ? 'resource' : 'constraints', name)} class={name === around ? 'good' : 'plain'}>
    <rect {x} y={at - 17} width="160" height="34" rx="8" />
    <text x={x + 80} y={at + 5}>{name.length > 20 ? name.slice(0, 19) + '…' : name}</text>
  </a>
{/snippet}

<Scroll label="Dependencies of {around}">
  <svg class="graph" width={164 + (left.length && 360) + (right.length && 360)} {height}>
    <g transform="translate({left.length ? 0 : -360})">
      {#each left as it, index}
        {const at = $derived(y(index, left.length))}
        <path d="M162 {at} H300 C330 {at} 325 {height / 2} 360 {height / 2} {ARROW}" />
        <text x="235" y={at - 7}>{it.tie}</text>
        {@render box(it.name, 2, at)}
      {/each}
      {#each right as it, index}
        {const at = $derived(y(index, right.length))}
        <path d="M522 {height / 2} C555 {height / 2} 550 {at} 580 {at} H720 {ARROW}" />
        <text x="645" y={at - 7}>{it.tie}</text>
        {@render box(it.name, 722, at)}
      {/each}
      {@render box(around, 362, height / 2)}
    </g>
  </svg>
</Scroll>
<p class="links">
  {#each sentences.filter((it) => it.node && it.resources.includes(around)) as it}
    <span class="pill {it.strength.startsWith('-') ? 'bad' : 'good'}">{it.strength.startsWith('-') ? 'avoids' : 'prefers'} {it.node}: {it.strength}</span>
  {/each}
</p>
