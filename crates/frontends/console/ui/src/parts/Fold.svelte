<script lang="ts">
  // Its content is made, and fetched, only while it is open.
  import type { Snippet } from 'svelte';

  const { title, children }: { title: string; children: Snippet } = $props();
  let open = $state(false);
</script>

<details bind:open><summary>{title}</summary>{#if open}{@render children()}{/if}</details>
