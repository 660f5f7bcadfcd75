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

{@render toggle('Standby', 'standby')}
{@render toggle('Maintenance', 'maintenance')}
{#if it.kind === 'member'}<Act label={verb} configures title="{verb} cluster services on {node}" wish={{ do: 'set-running', node, on: !it.online }} />{/if}
