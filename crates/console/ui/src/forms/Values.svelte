<script lang="ts">
  // Edits names and values of a resource or node. `described` is the route that says what they mean.
  import { ask } from '../lib/server';
  import type { Field, Pair } from '../lib/types';
  import Fields, { changed } from './Fields.svelte';
  import Form from './Form.svelte';

  type Props = { what: string; of: string; id: string; set: Pair[]; described?: string; usual?: string[] };
  const { what, of, id, set, described, usual }: Props = $props();
  let fields = $state.raw<Field[]>([]);
  let edits = $state<Record<string, string>>({});
  let added = $state<Pair[]>([]);

  async function prepare() {
    [edits, added] = [{}, described ? [] : [['', '']]];
    if (described) fields = (await ask<{ fields: Field[] }>(described)).fields;
    if (usual) fields = fields.map((it) => ({ ...it, advanced: it.advanced && !usual.includes(it.name) }));
  }
  const values = () => [...changed(edits, set), ...added.filter((pair) => pair[0])];
</script>

<Form
  label="Edit"
  configures={!['meta', 'node-attributes'].includes(of)}
  title="Edit the {what} of {id}"
  {prepare}
  proposal={() => ({ title: `Change the ${what} of ${id}`, wish: { do: 'set', of, id, values: values() } })}
>
  <Fields {fields} {set} bind:edits />
  {#each added as pair}
    <div class="bar">
      <input aria-label="New name" placeholder="name" bind:value={pair[0]} pattern="\S+" />
      <input aria-label="New value" placeholder="value" bind:value={pair[1]} />
    </div>
  {/each}
  <div class="bar"><button type="button" onclick={() => added.push(['', ''])}>Add a name</button><small>An empty value removes a name.</small></div>
</Form>
