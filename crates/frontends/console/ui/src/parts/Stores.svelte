<script lang="ts">
  // Databases and disks, each with its copies.
  import { linkTo } from '../lib/address.svelte';
  import type { Store } from '../lib/types';
  import Card from './Card.svelte';

  const { stores }: { stores: Store[] } = $props();
</script>

{#if stores.length}
  <Card title="Data">
    <ul class="list stores">
      {#each stores as it, place (place)}
        <li>
          <span>
            <a href={linkTo('resource', it.id)}><b>{it.name}</b></a>
            <small>{it.kind}</small>
            {#if it.summary}<span class="pill {it.summary[0]}">{it.summary[1]}</span>{/if}
          </span>
          <span class="grow">
            {#each it.copies as copy (copy.node)}
              <span class="bar">
                <a href={linkTo('node', copy.node)}>{copy.node}</a>
                <span class={copy.tone}>{copy.text}</span>
                {#if copy.progress !== null}<progress aria-label="Progress on {copy.node}" value={copy.progress} max="100"></progress>{/if}
              </span>
            {/each}
            {#each it.file_systems as { directory, used_percent, text, is_nearly_full }, index (index)}
              <span class="bar">
                <code>{directory}</code>
                <span class={is_nearly_full ? 'bad' : 'quiet'}>{text}{is_nearly_full ? ', nearly full' : ''}</span>
                <progress class={{ bad: is_nearly_full }} aria-label="Use of {directory}" value={used_percent} max="100"></progress>
              </span>
            {/each}
          </span>
        </li>
      {/each}
    </ul>
  </Card>
{/if}
