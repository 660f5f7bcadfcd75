<script lang="ts">
  import type { Pair } from '../lib/types';

  const { pairs, none }: { pairs: Pair[]; none?: string } = $props();
</script>

{#if pairs.length}
  <dl>{#each pairs as [name, value]}<dt>{name}</dt><dd>{value}</dd>{/each}</dl>
{:else if none}
  <p class="quiet">{none}</p>
{/if}
