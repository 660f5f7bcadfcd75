<script lang="ts">
  // A new group or tag, or the members of one.
  import { resourceNames } from '../lib/state.svelte';
  import type { ConfiguredObject } from '../lib/types';
  import { ID } from '../lib/words';
  import Form from './Form.svelte';
  import Stages from './Stages.svelte';

  const { label, kind, existing }: { label: string; kind: string; existing?: ConfiguredObject } = $props();
  let id = $state('');
  let stages = $state<string[][]>([]);
  const fits = (it: ConfiguredObject) =>
    kind === 'tag' ? it.kind !== 'tag' : it.kind === 'primitive' && [undefined, existing?.id].includes(it.inside[0]);
  const prepare = () => ([id, stages] = [existing?.id ?? '', existing?.members.map((member) => [member]) ?? []]);

  function proposal() {
    const [members, title] = [stages.flat(), `${existing ? 'Change' : 'Add'} the ${kind} ${id}`];
    if (existing && kind === 'group') return { title, wish: { do: 'set-members', group: id, members } };
    return { title, wish: { do: 'write', text: [kind, id, ...members].join(' '), replace: Boolean(existing) } };
  }
</script>

<Form {label} configures title={existing ? `Members of ${existing.id}` : `New ${kind}`} {prepare} {proposal}>
  <p class="quiet">{kind === 'tag' ? 'A tag names resources that you start, stop or filter together.' : 'Members run on one node and start in this order.'}</p>
  {#if !existing}<label>Name <input bind:value={id} required pattern={ID} /></label>{/if}
  <Stages bind:stages names={resourceNames(fits)} noun="member" />
</Form>
