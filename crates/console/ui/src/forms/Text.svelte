<script lang="ts">
  // An object, or new ones, in the language of `crm configure`.
  import { ask, route } from '../lib/server';
  import { MASKED } from '../lib/words';
  import Form from './Form.svelte';

  const { label, id }: { label: string; id?: string } = $props();
  let text = $state('');
  const prepare = async () => (text = id ? await ask<string>(route('text', id)) : '');
  const proposal = () => ({ title: id ? `Change ${id}` : 'Add these statements', wish: { do: 'write', text, replace: Boolean(id) } });
</script>

<Form {label} configures title={id ? `Edit ${id} as text` : 'Add as text'} {prepare} {proposal}>
  <textarea aria-label="Statements" rows="9" bind:value={text} required placeholder="fencing_topology pattern:rack1-.* ipmi pdu"></textarea>
  <small>The language of <code>crm configure</code>, with full names of agents. A secret shown as {MASKED} keeps its value.</small>
</Form>
