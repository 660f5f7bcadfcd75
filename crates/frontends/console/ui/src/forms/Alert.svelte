<script lang="ts">
  // A new or existing alert, with its recipients.
  import { childrenOf, element, remove, setValues, valuesOf } from '../lib/definition';
  import type { Definition } from '../lib/types';
  import Attribute from './Attribute.svelte';
  import Form from './Form.svelte';
  import Named from './Named.svelte';

  const { existing }: { existing?: Definition } = $props();
  const EVENTS = { select_nodes: 'Nodes', select_fencing: 'Fencing', select_resources: 'Resources', select_attributes: 'Node attributes' };
  const META = [
    { name: 'timeout', default: '30s', short: 'How long the agent may run' },
    { name: 'timestamp-format', default: '%H:%M:%S.%06N', short: 'Format of the time that is passed to the agent' },
  ];
  const editors = $state<Record<string, Named>>({});
  let it = $state(element(''));
  let original: Definition | undefined;
  const selected = (tag: string) => childrenOf(childrenOf(it, 'select')[0], tag)[0];

  function prepare() {
    original = existing;
    it = structuredClone(original) ?? element('alert');
  }

  function select(tag: string, on: boolean) {
    if (!childrenOf(it, 'select').length) it.children.unshift(element('select'));
    const [list] = childrenOf(it, 'select');
    if (on) list.children.push(element(tag));
    else remove(list, selected(tag));
    if (!list.children.length) remove(it, list);
  }

  function proposal() {
    const definition = $state.snapshot(it) as Definition;
    for (const [tag, editor] of Object.entries(editors)) setValues(definition, tag, editor.values());
    return { title: `${original ? 'Change' : 'Add'} the alert ${it.attributes.id}`, wish: { do: 'define', definition, original } };
  }
</script>

<Form label={existing ? 'Edit' : 'Add'} configures title={existing ? `Edit ${existing.attributes.id}` : 'New alert'} {prepare} {proposal} textOf={existing?.attributes.id}>
  <div class="row">
    {#if !existing}<Attribute of={it} name="id" label="Name" />{/if}
    <Attribute of={it} name="description" label="Description" fallback="optional" />
  </div>
  <div class="row"><Attribute of={it} name="path" label="Path of the agent on every node" example="/usr/local/bin/alert_smtp.sh" /></div>
  {#each childrenOf(it, 'recipient') as recipient, index (recipient)}
    <div class="row">
      <Attribute of={recipient} name="value" label="Recipient {index + 1}" example="admin@example.com" />
      <button type="button" aria-label="Remove recipient {index + 1}" onclick={() => remove(it, recipient)}>×</button>
    </div>
  {/each}
  <p><button type="button" class="small" onclick={() => it.children.push(element('recipient'))}>Add a recipient</button></p>
  <fieldset class="bar">
    <legend>Events (by default, all except node attributes)</legend>
    {#each Object.entries(EVENTS) as [tag, label] (tag)}
      <label class="check spaced"><input type="checkbox" bind:checked={() => Boolean(selected(tag)), (on) => select(tag, on)} /> {label}</label>
    {/each}
  </fieldset>
  <fieldset><legend>Agent options</legend><Named bind:this={editors.instance_attributes} set={valuesOf(it, 'instance_attributes')} noun="an option" /></fieldset>
  <fieldset><legend>Meta attributes</legend><Named bind:this={editors.meta_attributes} set={valuesOf(it, 'meta_attributes')} fields={META} noun="a meta attribute" /></fieldset>
</Form>
