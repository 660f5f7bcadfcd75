<script lang="ts">
  import Constraint from '../forms/Constraint.svelte';
  import type { Sentence } from '../lib/types';
  import Act from './Act.svelte';

  const { sentences }: { sentences: Sentence[] } = $props();
</script>

<ul class="list">
  {#each sentences as it (it.id)}
    <li>
      <span class="grow">{it.text} <small class="block">{it.id}</small></span>
      <Constraint kind={it.kind} id={it.id} />
      <Act label="Delete" configures={it.kind !== 'location'} title="Delete {it.id}" wish={{ do: 'remove', id: it.id }} />
    </li>
  {:else}
    <li class="quiet">None.</li>
  {/each}
</ul>
