<script lang="ts">
  // Content that may be wider than the page; the keyboard can scroll it too.
  import type { Snippet } from 'svelte';

  const { label, children }: { label: string; children: Snippet } = $props();
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex -->
<div class="scroll" role="group" aria-label={label} tabindex="0">{@render children()}</div>
