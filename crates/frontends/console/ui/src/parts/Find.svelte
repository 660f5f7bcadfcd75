<script lang="ts">
  import { linkTo } from '../lib/address.svelte';
  import { ask, route } from '../lib/server';
  import { nodeNames, read, shared } from '../lib/state.svelte';
  import type { Field, Pair, Sentence } from '../lib/types';
  import Dialog from './Dialog.svelte';

  const { close }: { close: () => void } = $props();
  const entry = (name: string, kind: string, link: string) => ({ name, kind, link });
  const filtered = (place: string, name: string) => `#/${place}?filter=${encodeURIComponent(name)}`;
  let text = $state('');
  let all = $state.raw([
    ...shared.cluster.objects.map(({ id, kind }) => entry(id, kind, ['tag', 'template'].includes(kind) ? filtered('resources', id) : linkTo('resource', id))),
    ...nodeNames().map((name) => entry(name, 'node', linkTo('node', name))),
  ]);
  const matching = $derived(all.filter((it) => it.name.toLowerCase().includes(text.toLowerCase())));
  const found = $derived((text ? [...matching].sort((a, b) => a.name.length - b.name.length) : matching).slice(0, 10));

  async function addMore() {
    const constraints = (await read<Sentence[]>(route('constraints'))).map((it) => entry(it.id, 'constraint', filtered('constraints', it.id)));
    const { fields } = await ask<{ fields: Field[] }>(route('fields', 'cluster'));
    const parameters = (await read<Pair[]>(route('parameters'))).map(([id, text]) => entry(text, `parameter of ${id}`, linkTo('resource', id)));
    all = [...all, ...constraints, ...parameters, ...fields.map((it) => entry(it.name, 'option', filtered('settings', it.name)))];
  }
  // without a connection, resources and nodes are still found
  addMore().catch(() => {});

  function open(event: SubmitEvent) {
    event.preventDefault();
    if (!found.length) return;
    location.hash = found[0].link;
    close();
  }
</script>

<Dialog title="Find" {close}>
  <form onsubmit={open}>
    <input class="wide" aria-label="Name" placeholder="resource, node, constraint, option, IP address or other parameter" bind:value={text} autocomplete="off" />
  </form>
  <ul class="list">
    {#each found as it}
      <li><a class="grow" href={it.link} onclick={close}>{it.name}</a> <small>{it.kind}</small></li>
    {:else}
      <li class="quiet">No matches.</li>
    {/each}
  </ul>
  <small>Enter opens the first match. Press <kbd>?</kbd> on any page for keyboard shortcuts.</small>
</Dialog>
