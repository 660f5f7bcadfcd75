<script lang="ts">
  // Links to resources or nodes; of many only the first.
  import { linkTo } from '../lib/address.svelte';

  const { names, place = 'resource', most = 6, suffix }: { names: string[]; place?: string; most?: number; suffix?: string } = $props();
  const target = (name: string) => (place === 'node' ? name : name.split(':')[0]);
</script>

{#if names.length}
  <span class="links">
    {#each names.slice(0, most) as name}<a class="chip" href={linkTo(place, target(name))}>{name}{suffix}</a>{/each}
    {#if names.length > most}<small>and {names.length - most} more</small>{/if}
  </span>
{/if}
