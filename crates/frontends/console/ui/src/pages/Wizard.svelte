<script lang="ts">
  import Fields, { changed } from '../forms/Fields.svelte';
  import { go } from '../lib/address.svelte';
  import { route } from '../lib/server';
  import { propose } from '../lib/state.svelte';
  import type { Wizard } from '../lib/types';
  import Data from '../parts/Data.svelte';

  const { name }: { name: string } = $props();
  let edits = $state<Record<string, string>>({});

  function submit(event: SubmitEvent) {
    event.preventDefault();
    propose({ title: `Set up ${edits.id}`, wish: { do: 'wizard', name, answers: changed(edits) } }, () => go(''));
  }
</script>

<Data fixed path={route('wizards')}>
  {#snippet children(wizards: Wizard[])}
    {#each wizards.filter((it) => it.name === name) as it}
      <div><small class="crumbs"><a href="#/add">Add</a></small><h1>{it.title}</h1><p class="quiet">{it.about}</p></div>
      {#if it.better_command}
        <p class="callout plain">
          For a new setup, run this as root on a node instead: <code>{it.better_command.example}</code>
          <span class="block">{it.better_command.reason}</span>
        </p>
      {/if}
      <form class="card" onsubmit={submit}>
        <Fields fields={it.fields} examples={it.example} bind:edits />
        <div class="bar buttons"><button class="main">Preview</button><small>The preview shows what changes. Nothing is installed on the nodes.</small></div>
      </form>
    {:else}
      <p class="callout notable">There is no such wizard. <a href="#/add">See all.</a></p>
    {/each}
  {/snippet}
</Data>
