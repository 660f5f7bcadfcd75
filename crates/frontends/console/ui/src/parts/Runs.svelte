<script lang="ts">
  // The last run of each operation beside its time limit, so that a near miss is seen before it fails.
  import type { Run } from '../lib/types';
  import { duration, when } from '../lib/words';
  import Scroll from './Scroll.svelte';

  const { runs, by }: { runs: Run[]; by: (run: Run) => string } = $props();
  const isNear = (it: Run) => it.limit_ms !== null && (it.took_ms ?? 0) > 0.7 * it.limit_ms;
</script>

<Scroll label="Operations">
  <table class="compact">
    <thead><tr><th>Operation</th><th>Result</th><th>Duration</th><th>Time</th></tr></thead>
    <tbody>
      {#each runs as it}
        <tr>
          <td>{it.operation} <span class="quiet">{by(it)}</span></td>
          <td>{it.result}</td>
          <td class="unbroken">
            {#if it.took_ms !== null}{duration(it.took_ms)}{it.limit_ms ? ` of ${duration(it.limit_ms)}` : ''}{/if}
            {#if isNear(it)}<span class="pill notable">near its timeout</span>{/if}
          </td>
          <td><time>{it.at ? when(it.at * 1000) : ''}</time></td>
        </tr>
      {/each}
    </tbody>
  </table>
</Scroll>
