<script lang="ts">
  // Older and newer of a list that has the newest first. The keys < and > follow these links.
  import { linkTo } from '../lib/address.svelte';
  import { period } from '../lib/period';

  const { tab, all, current }: { tab: string; all: number[]; current: number } = $props();
  const [older, newer] = $derived([all[all.lastIndexOf(current) + 1], all[all.indexOf(current) - 1]]);
</script>

{#if older}<a class="button" rel="prev" href="{linkTo('history', tab, older)}?{period()}">‹ Older</a>{/if}
{#if newer}<a class="button" rel="next" href="{linkTo('history', tab, newer)}?{period()}">Newer ›</a>{/if}
