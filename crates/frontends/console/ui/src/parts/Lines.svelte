<script lang="ts">
  import type { Line } from '../lib/types';
  import { when } from '../lib/words';

  const { lines }: { lines: Line[] } = $props();
</script>

<ul class="lines">
  {#each lines as it}
    <li><time>{when(it.time_ms)}</time> <span class={['said', { notable: it.severity === 'warning', bad: it.severity === 'error' }]}>{it.text}</span></li>
  {:else}
    <li class="quiet">No events.</li>
  {/each}
</ul>
