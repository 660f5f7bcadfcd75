<script lang="ts">
  // An object, or new ones, in the language of `crm configure`.
  import { route } from '../lib/server';
  import { read } from '../lib/state.svelte';
  import { MASKED } from '../lib/words';
  import Form from './Form.svelte';

  const { label, id, done }: { label: string; id?: string; done?: () => void } = $props();
  let text = $state('');
  let original = '';
  const prepare = async () => (text = original = id ? await read<string>(route('text', id)) : '');
  const proposal = () => ({ title: id ? `Change ${id}` : 'Add these statements', wish: { do: 'write', text, replace: Boolean(id), original: id && [id, original] } });
</script>

<Form {label} configures title={id ? `Edit ${id} as text` : 'Add as text'} {prepare} {proposal} {done}>
  <textarea aria-label="Statements" rows="9" bind:value={text} required placeholder="fencing_topology pattern:rack1-.* ipmi pdu"></textarea>
  <small>Use <code>crm configure</code> syntax, with full agent names. A secret shown as {MASKED} keeps its value.</small>
</Form>
