<script lang="ts">
  import type { Snippet } from 'svelte';

  const { title, tools, children }: { title: string; tools?: Snippet; children: Snippet } = $props();
</script>

<section class="card" aria-label={title}>
  <div class="bar"><h2 class="grow">{title}</h2>{@render tools?.()}</div>
  {@render children()}
</section>
