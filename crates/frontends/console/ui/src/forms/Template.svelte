<script lang="ts">
  // Edits a template.
  import { childrenOf, element, setAttribute, setValues, valuesOf } from '../lib/definition';
  import { ask, route } from '../lib/server';
  import { read } from '../lib/state.svelte';
  import type { AgentForm, Definition, Field, Operation } from '../lib/types';
  import Form from './Form.svelte';
  import Named from './Named.svelte';
  import Operations from './Operations.svelte';

  const { id, agent }: { id: string; agent: string } = $props();
  const SETS = [['instance_attributes', 'Parameters', 'a parameter'], ['meta_attributes', 'Meta attributes', 'a meta attribute'], ['utilization', 'Utilization', 'a capacity']];
  const editors = $state<Named[]>([]);
  let original = $state.raw(element(''));
  let fields = $state.raw<Field[][]>([]);
  let operations = $state<Operation[]>([]);
  const listOf = (it: Definition) => childrenOf(it, 'operations')[0];

  async function prepare() {
    original = await read<Definition>(route('definition', id));
    operations = childrenOf(listOf(original), 'op').map(({ attributes: { id, name, ...values } }) => ({ id, name, values: Object.entries(values) }));
    const forms = await Promise.all([route('agent', agent), route('fields', 'resource')].map((path) => ask<AgentForm>(path)));
    fields = forms.map((form) => form.fields.map((it) => ({ ...it, required: false })));
  }

  function proposal() {
    const definition = structuredClone(original);
    SETS.forEach(([tag], index) => setValues(definition, tag, editors[index].values()));
    if (operations.length && !listOf(definition)) definition.children.push(element('operations'));
    const list = listOf(definition);
    const edited = operations.map(({ id, name, values }) => {
      const it = list.children.find((it) => it.attributes.id === id) ?? element('op');
      for (const [key, value] of [['name', name], ...values]) setAttribute(it, key, value);
      it.attributes.interval ??= '0s';
      return it;
    });
    if (list) list.children = edited;
    return { title: `Change ${id}`, wish: { do: 'define', definition, original } };
  }
</script>

<Form label="Edit" configures title="Edit the template {id}" {prepare} {proposal} textOf={id}>
  {#each SETS as [tag, title, noun], index (tag)}
    <fieldset><legend>{title}</legend><Named bind:this={editors[index]} set={valuesOf(original, tag)} fields={fields[index]} {noun} /></fieldset>
  {/each}
  <fieldset><legend>Operations</legend><Operations bind:operations /></fieldset>
</Form>
