<script lang="ts">
  // Things that need an administrator, each with the button or command that fixes it.
  import { linkTo } from '../lib/address.svelte';
  import { shared } from '../lib/state.svelte';
  import type { Attention } from '../lib/types';
  import { ago, isCommand, prose } from '../lib/words';
  import Act from './Act.svelte';
  import Names from './Names.svelte';

  const { items, tone, past = false }: { items: Attention[]; tone: string; past?: boolean } = $props();
  let most = $state(8);
</script>

{#if items.length}
  <ul class="list">
    {#each items.slice(0, most) as it}
      <li>
        <i class="sign {tone}"></i>
        <div class="grow">
          <span class="spaced">{prose(it.text)}</span>
          <Names names={it.nodes} place="node" />
          {#if it.nodes.length && it.resources.length}<small>affects</small>{/if}
          <Names names={it.resources} />
          {#if it.author}<small>by {it.author[0]}, {ago(it.author[1] * 1000, shared.now)}</small>{/if}
          {#each it.details as text}<small class="block">{prose(text)}</small>{/each}
          {#if it.explanation}<small class="block sentence">{prose(it.explanation)}.</small>{/if}
          {#if it.command}<small class="block">To fix it: {#if isCommand(it.command)}<code>{it.command}</code>{:else}{prose(it.command)}{/if}</small>{/if}
        </div>
        {#if it.risk === 'data-loss'}<span class="pill bad">Risk of data loss</span>
        {:else if it.risk === 'interrupts' && !past && (it.offer ? shared.cluster.rights.write_some : it.command)}<small class="desktop">The fix may interrupt a service</small>{/if}
        {#if it.offer && !past}<Act {...it.offer} />{/if}
        {#if it.needs_device && shared.cluster.rights.write_all}<a class="button" href={linkTo('add', 'fencing')}>Set up fencing</a>{/if}
      </li>
    {/each}
    {#if items.length > most}<li><button onclick={() => (most = Infinity)}>Show {items.length - most} more</button></li>{/if}
  </ul>
{/if}
