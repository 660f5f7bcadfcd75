<script lang="ts">
  // Settings to which further names can be added. With `blank` it begins with an empty row for one.
  import { untrack } from 'svelte';
  import type { Field, Pair } from '../lib/types';
  import Fields, { changed } from './Fields.svelte';

  const { set, fields = [], noun, blank }: { set: Pair[]; fields?: Field[]; noun: string; blank?: boolean } = $props();
  let edits = $state<Record<string, string>>({});
  const added = $state<Pair[]>(untrack(() => blank) ? [['', '']] : []);

  /** Only what was edited. An empty value removes its name. */
  export const values = () => [...changed(edits, set), ...added.filter(([name]) => name)];
</script>

<Fields {fields} {set} bind:edits />
{#each added as pair (pair)}
  <div class="bar">
    <input aria-label="New name" placeholder="name" bind:value={pair[0]} pattern="\S+" required={Boolean(pair[1])} />
    <input aria-label="New value" placeholder="value" bind:value={pair[1]} />
  </div>
{/each}
<div class="bar">
  <button type="button" class="small" onclick={() => added.push(['', ''])}>Add {noun}</button>
  {#if set.length}<small>Clear a value to remove it.</small>{/if}
</div>
