<script lang="ts">
  import { parameter } from '../lib/address.svelte';
  import { shared } from '../lib/state.svelte';

  const HOURS = { 'Last hour': 1, 'Last day': 24, 'Last week': 168, Clear: 0 };
  const [from, to] = ['from', 'to'].map(parameter);
  const local = (ms: number) => (ms ? (new Date(ms - new Date(ms).getTimezoneOffset() * 60_000).toJSON()?.slice(0, 16) ?? '') : '');
</script>

<div class="bar">
  {#each Object.entries({ From: from, To: to }) as [label, it] (label)}
    <label>{label} <input type="datetime-local" bind:value={() => local(Number(it.value)), (text) => (it.value = String(Date.parse(text) || ''))} /></label>
  {/each}
  {#each Object.entries(HOURS) as [label, hours] (label)}
    <button class="small" onclick={() => ([from.value, to.value] = [hours ? String(shared.now - hours * 3_600_000) : '', ''])}>{label}</button>
  {/each}
</div>
