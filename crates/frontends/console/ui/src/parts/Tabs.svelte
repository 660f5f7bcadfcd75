<script lang="ts">
  import { linkTo } from '../lib/address.svelte';

  const { title, tabs, tab, query }: { title: string; tabs: Record<string, string>; tab: string; query?: string } = $props();
</script>

<h1>{title}</h1>
<nav class="tabs" aria-label={title}>
  {#each Object.entries(tabs) as [id, name] (id)}
    <a href={linkTo(title.toLowerCase(), id) + (query ? `?${query}` : '')} aria-current={id === tab ? 'page' : undefined}>{name}</a>
  {/each}
</nav>
