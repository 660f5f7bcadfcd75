<script lang="ts" generics="T">
  // Fetches data, and again when the cluster changes unless it is `fixed`. What is shown stays until the new answer is there.
  import { untrack, type Snippet } from 'svelte';
  import { oneAtATime, type Refusal } from '../lib/server';
  import { read, shared } from '../lib/state.svelte';

  const { path, fixed = false, children }: { path: string; fixed?: boolean; children: Snippet<[T]> } = $props();
  let data = $state.raw<T | null>(null);
  let problem = $state('');
  let loaded = '';
  let wanted = '';

  const load = oneAtATime(async () => {
    const asked = wanted;
    try {
      data = await read<T>(asked);
      [loaded, problem] = [asked, ''];
    } catch (error) {
      const { status, message } = error as Refusal;
      if (asked !== loaded || [403, 404, 409].includes(status)) [data, loaded] = [null, ''];
      problem = message;
    }
  });

  $effect(() => {
    void shared.overview;
    wanted = path;
    if (!fixed || loaded !== path) void untrack(load);
  });

  // no change of the cluster may come to ask again, and the input of a plan is written a moment after the plan
  $effect(() => {
    if (!fixed || !problem) return;
    const timer = setInterval(load, 1000);
    return () => clearInterval(timer);
  });
</script>

{#if data !== null}
  {@render children(data)}
{:else if problem}
  <p class="callout notable">{problem}</p>
{:else}
  <div class="loading" aria-busy="true"></div>
{/if}
