<script lang="ts">
  // Above every page: the state in one sentence, a lost connection, and failures until they are marked as read.
  import { linkOn, linkTo } from '../lib/address.svelte';
  import { nodeNames, shared, showChangeSet } from '../lib/state.svelte';
  import { ago, clock, count } from '../lib/words';
  import Lines from './Lines.svelte';

  const READ = 'systole-read-until';
  let readUntil = $state(Number(localStorage.getItem(READ)));
  const cluster = $derived(shared.live);
  const unread = $derived((cluster?.notices ?? []).filter((it) => it.time_ms > readUntil).sort((a, b) => b.time_ms - a.time_ms));
  const needs = $derived(cluster ? cluster.problems.length + cluster.risks.length : 0);

  function markRead() {
    readUntil = unread[0].time_ms;
    localStorage.setItem(READ, String(readUntil));
  }
</script>

{#snippet others()}
  {#if cluster?.user}
    <p class="links">
      This page on {#each nodeNames().filter((name) => name !== cluster.node) as name}<a href={linkOn(name)}>{name}</a>{/each}
    </p>
  {/if}
{/snippet}

{#if shared.trouble}
  <div class="banner notable" role="alert">
    <p>
      <b>{shared.trouble.text}</b>
      {#if cluster}Shown as of {clock(shared.trouble.since)}; changes are disabled. Retrying.{/if}
    </p>
    {@render others()}
    {#if cluster?.last_lines.length}<details><summary>Last events</summary><Lines lines={cluster.last_lines} /></details>{/if}
  </div>
{:else if cluster}
  <div class="banner {cluster.tone}">
    <p role="status"><i class="sign"></i><b>{shared.pending.length ? 'Live cluster: ' : ''}{cluster.verdict}</b></p>
    {#if needs}<a href="#/" onclick={() => showChangeSet(false)}>{count(needs, 'issue needs', 'issues need')} attention</a>{/if}
    {#if !cluster.rights.read_all}<p>Your permissions hide part of the cluster, so these pages may be incomplete.</p>{/if}
    {#if !cluster.quorate}{@render others()}{/if}
  </div>
{/if}
{#if cluster?.roll && !shared.trouble}
  <div class="banner {cluster.roll[1] ? 'bad' : 'notable'}"><p>{cluster.roll[0]}</p></div>
{/if}
{#if cluster && shared.changeSet.length}
  <div class="banner pinned {shared.refusal ? 'bad' : 'notable'}">
    <p>
      {#if shared.pending.length}<b>Simulation:</b> the pages show the cluster after {count(shared.pending.length, 'pending change')}. Nothing is applied yet.
      {:else}The pages show the live cluster, without the change set. {shared.refusal}{/if}
      {#if shared.changeSet.some((it) => !it.storable)}The change set may contain a secret, so a reload discards it.{/if}
    </p>
    {#if !shared.refusal}<button class="small" onclick={() => showChangeSet(!shared.pending.length)}>Show the {shared.pending.length ? 'live cluster' : 'simulation'}</button>{/if}
  </div>
{/if}
{#if unread.length}
  <div class="banner">
    <p role="alert"><a class="bad" href={linkTo('history')}>{unread[0].text}</a></p>
    <span class="quiet">{ago(unread[0].time_ms, shared.now)}{unread.length > 1 ? `, after ${count(unread.length - 1, 'other failure')}` : ''}</span>
    <button class="small" onclick={markRead}>Mark as read</button>
  </div>
{/if}
