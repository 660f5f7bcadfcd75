<script lang="ts">
  // Below every page: the outcome of the last change, and what the cluster is waiting for.
  import { shared } from '../lib/state.svelte';
  import { duration } from '../lib/words';

  const progress = $derived(shared.trouble ? null : shared.overview?.progress);
  const waiting = $derived(
    progress?.waiting.map((it) => `${it.what} (${duration(shared.now - it.since_ms)}${it.limit_ms ? ` of ${duration(it.limit_ms)}` : ''})`),
  );

  $effect(() => {
    if (!shared.said || shared.said.failed) return;
    const timer = setTimeout(() => (shared.said = null), 4000);
    return () => clearTimeout(timer);
  });
</script>

<footer>
  <div aria-live="polite">
    {#if shared.said}
      <p class="banner {shared.said.failed ? 'bad' : 'good'}">
        {shared.said.text}
        {#if shared.said.failed}<button class="small" onclick={() => (shared.said = null)}>Dismiss</button>{/if}
      </p>
    {/if}
  </div>
  {#if progress}
    <p class="banner">
      <progress aria-label="Transition" value={progress.done} max={progress.total}></progress>
      Transition {progress.plan}: {progress.done} of {progress.total} done{waiting?.length ? `, waiting for ${waiting.join(' and ')}` : ''}
    </p>
  {/if}
</footer>
