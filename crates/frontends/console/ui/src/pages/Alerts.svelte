<script lang="ts">
  import Alert from '../forms/Alert.svelte';
  import { childrenOf } from '../lib/definition';
  import type { Definition } from '../lib/types';
  import Act from '../parts/Act.svelte';
  import Card from '../parts/Card.svelte';

  const { alerts }: { alerts: Definition[] } = $props();
</script>

<Card title="Alerts">
  {#snippet tools()}<Alert />{/snippet}
  <ul class="list">
    {#each alerts as it (it.attributes.id)}
      {const { id, path, description } = $derived(it.attributes)}
      <li>
        <span class="grow">
          <b>{id}</b> <code>{path}</code> {description}
          <small class="block">Recipients: {childrenOf(it, 'recipient').map((it) => it.attributes.value).join(', ') || 'none'}</small>
        </span>
        <Alert existing={it} />
        <Act label="Delete" configures title="Delete {id}" wish={{ do: 'remove', id }} />
      </li>
    {:else}<li class="quiet">No alerts. An alert runs a script when a node or resource changes state.</li>{/each}
  </ul>
  <p class="quiet">For mail or chat messages, run <code>systole notify add ADDRESS</code> as root on a node instead. It sends one message for each incident, with its cause and remedy.</p>
</Card>
