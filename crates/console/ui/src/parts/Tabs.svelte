<script lang="ts">
  import { linkTo } from '../lib/address.svelte';

  const { title, tabs, tab }: { title: string; tabs: Record<string, string>; tab: string } = $props();
</script>

<h1>{title}</h1>
<nav class="tabs" aria-label={title}>
  {#each Object.entries(tabs) as [id, name] (id)}
    <a href={linkTo(title.toLowerCase(), id)} aria-current={id === tab ? 'page' : undefined}>{name}</a>
  {/each}
</nav>
