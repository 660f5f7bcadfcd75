<script lang="ts">
  // The everyday actions on a node, in the list and on its page.
  import type { NodeRow } from '../lib/types';
  import Act from '../parts/Act.svelte';

  const { it }: { it: NodeRow } = $props();
  const node = $derived(it.name);
  const verb = $derived(it.online ? 'Stop' : 'Start');
</script>

{#snippet toggle(label: string, state: 'standby' | 'maintenance')}
  <Act label={it[state] ? `End ${state}` : label} title={it[state] ? `End ${state} of ${node}` : `Put ${node} in ${state}`} wish={{ do: state, node, on: !it[state] }} />
{/snippet}

{#if it.drained}<Act label="Undrain" title="Undrain {node}" hint="Check {node}, and put it back into service" wish={{ do: 'drain', node, on: false }} />
{:else}
  {#if it.online && !it.standby && it.kind !== 'guest'}
    <Act label="Drain" title="Drain {node}" hint="Move all services off {node}, if that is safe" wish={{ do: 'drain', node, on: true }} />
  {/if}
  {@render toggle('Standby', 'standby')}
{/if}
{@render toggle('Maintenance', 'maintenance')}
{#if it.kind === 'member'}<Act label={verb} configures title="{verb} cluster services on {node}" wish={{ do: 'set-running', node, on: !it.online }} />{/if}
