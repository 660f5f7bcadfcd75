<script lang="ts">
  import Constraint from '../forms/Constraint.svelte';
  import Text from '../forms/Text.svelte';
  import type { Sentence } from '../lib/types';
  import Act from './Act.svelte';

  const { sentences }: { sentences: Sentence[] } = $props();
</script>

<ul class="list">
  {#each sentences as it (it.id)}
    <li>
      <span class="grow">{it.text} <small class="block">{it.id}</small></span>
      {#if it.simple}<Constraint label="Edit" kind={it.kind} existing={it} />{:else}<Text label="Edit" id={it.id} />{/if}
      <Act label="Remove" configures={it.kind !== 'location'} title="Remove {it.id}" wish={{ do: 'remove', id: it.id }} />
    </li>
  {:else}
    <li class="quiet">None.</li>
  {/each}
</ul>
