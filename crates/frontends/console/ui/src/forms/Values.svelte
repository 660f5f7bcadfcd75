<script lang="ts">
  // Edits names and values of a resource or node. `described` is the route that says what they mean.
  import { ask } from '../lib/server';
  import type { Field, Pair } from '../lib/types';
  import Form from './Form.svelte';
  import Named from './Named.svelte';

  type Props = { what: string; of: string; id: string; set: Pair[]; described?: string; usual?: string[] };
  const { what, of, id, set, described, usual }: Props = $props();
  let fields = $state.raw<Field[]>([]);
  let editor: Named;

  async function prepare() {
    if (described) fields = (await ask<{ fields: Field[] }>(described)).fields;
    if (usual) fields = fields.map((it) => ({ ...it, advanced: it.advanced && !usual.includes(it.name) }));
  }
</script>

<Form
  label="Edit"
  configures={!['meta', 'node-attributes'].includes(of)}
  title="Edit the {what} of {id}"
  {prepare}
  proposal={() => ({ title: `Change the ${what} of ${id}`, wish: { do: 'set', of, id, values: editor.values() } })}
>
  <Named bind:this={editor} {fields} {set} noun="a setting" blank={!described} />
</Form>
