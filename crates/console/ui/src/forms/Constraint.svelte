<script lang="ts">
  // A location, colocation or order: a new one, or one that this form can express.
  import { nodeNames, resourceNames } from '../lib/state.svelte';
  import type { Proposal, Sentence } from '../lib/types';
  import { ID } from '../lib/words';
  import Choice from './Choice.svelte';
  import Form from './Form.svelte';
  import Stages from './Stages.svelte';

  const { label, kind, existing, about }: { label: string; kind: string; existing?: Sentence; about?: string } = $props();
  const TITLES: Record<string, string> = { location: 'Where it runs', rule: 'Where it runs, by a rule', together: 'What runs together', order: 'What starts first' };
  const initial = () => ({
    resource: existing?.resources[0] ?? about ?? '',
    node: existing?.node ?? '',
    stages: structuredClone(existing?.stages) ?? (about ? [[about]] : []),
    strength: existing?.strength ?? { order: 'Mandatory', together: 'INFINITY' }[kind] ?? '100',
    promoted: false,
    name: '',
    rule: '',
  });
  let form = $state(initial());

  function proposal(): Proposal {
    const { resource, node, stages, strength, promoted, name, rule } = form;
    const [id, title] = [existing?.id, existing ? `Change ${existing.id}` : `Add the constraint on ${stages.flat().join(', ') || resource}`];
    if (kind === 'location') return { title, wish: { do: 'location', id, resource, node, score: strength } };
    if (kind === 'rule') return { title, wish: { do: 'write', text: `location ${name} ${resource} rule ${strength}: ${rule}` } };
    return { title, wish: { do: 'chain', id, together: kind === 'together', stages, strength, promoted } };
  }
</script>

<Form {label} configures={kind === 'together' || kind === 'order'} title={TITLES[kind]} prepare={() => (form = initial())} {proposal}>
  {#if kind === 'location' || kind === 'rule'}
    <Choice label="Resource" names={resourceNames()} bind:value={form.resource} />
    {#if kind === 'location'}<Choice label="Node" names={nodeNames()} bind:value={form.node} />
    {:else}
      <label>Name of the constraint <input bind:value={form.name} required pattern={ID} /></label>
      <label>Rule <input bind:value={form.rule} required placeholder="not_defined pingd or pingd lte 0" /></label>
    {/if}
  {:else}
    <p class="quiet">
      {kind === 'order' ? 'Each step starts after the one before it, and stops before it.' : 'The first step chooses the node; each later one follows the one before it.'}
      Resources in one step do not depend on each other.
    </p>
    <Stages bind:stages={form.stages} names={resourceNames()} noun="step" several />
    <label class="check"><input type="checkbox" bind:checked={form.promoted} /> Step 1 means the promoted role</label>
  {/if}
  {#if kind === 'order'}
    <Choice label="Kind" names={['Mandatory', 'Optional', 'Serialize']} bind:value={form.strength} />
  {:else}
    <label>Score <input bind:value={form.strength} required pattern="[+\-]?(\d+|INFINITY)" /></label>
    <small>INFINITY: always. -INFINITY: never. Any other number is weighed against other scores and stickiness.</small>
  {/if}
</Form>
