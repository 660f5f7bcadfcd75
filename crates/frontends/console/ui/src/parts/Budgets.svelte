<script lang="ts">
  import type { Budget } from '../lib/types';
  import { when } from '../lib/words';
  import Act from './Act.svelte';

  const { budgets }: { budgets: Budget[] } = $props();
</script>

<ul class="list">
  {#each budgets as { resource, node, text, used, allowed, forgotten_at }}
    <li>
      {#if allowed}<progress class="bad" aria-label="Failures" value={used} max={allowed}></progress>{/if}
      <span class="grow">{resource}: {text}{forgotten_at ? `, expires ${when(forgotten_at * 1000)}` : ''}</span>
      <Act label="Clean up on {node}" title="Clean up {resource} on {node}" wish={{ do: 'forget-failures', resource, node }} />
    </li>
  {/each}
</ul>
