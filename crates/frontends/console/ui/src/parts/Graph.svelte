<script lang="ts">
  // A plan from top to bottom: each action stands below all that it waits for.
  import type { Action } from '../lib/types';
  import Scroll from './Scroll.svelte';

  const { actions }: { actions: Action[] } = $props();
  const [HEIGHT, STEP] = [28, 52];
  const width = $derived(Math.max(...actions.map((it) => it.label.length)) * 7.4 + 20);
  const { at, levels } = $derived.by(() => {
    const at: Record<number, { x: number; y: number }> = {};
    const levels: number[] = [];
    for (const it of actions) {
      const level = Math.max(0, ...it.after.map((id) => at[id].y / STEP + 1));
      levels[level] = (levels[level] ?? 0) + 1;
      at[it.id] = { x: (levels[level] - 0.5) * (width + 14), y: level * STEP };
    }
    return { at, levels };
  });
</script>

<Scroll label="Graph">
  <svg class="graph" width={Math.max(...levels) * (width + 14)} height={levels.length * STEP - 20} role="img" aria-label="The steps as a graph">
    {#each actions as it}
      {#each it.after as id}
        <path d="M{at[id].x} {at[id].y + HEIGHT} C{at[id].x} {at[it.id].y - 6} {at[it.id].x} {at[it.id].y - 22} {at[it.id].x} {at[it.id].y} m-4 -6 l4 6 l4 -6" />
      {/each}
    {/each}
    {#each actions as it}
      <g class={it.task === 'start' || it.task === 'promote' ? 'good' : it.task === 'fence' ? 'bad' : 'notable'}>
        <rect x={at[it.id].x - width / 2} y={at[it.id].y + 1} {width} height={HEIGHT} rx="6" />
        <text x={at[it.id].x} y={at[it.id].y + 20}>{it.label}</text>
      </g>
    {/each}
  </svg>
</Scroll>
