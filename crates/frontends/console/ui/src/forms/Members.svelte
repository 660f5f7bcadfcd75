<script lang="ts">
  // A new group or tag, or the members of one.
  import { element } from '../lib/definition';
  import { resourceNames } from '../lib/state.svelte';
  import type { ConfiguredObject } from '../lib/types';
  import { ID } from '../lib/words';
  import Form from './Form.svelte';
  import Stages from './Stages.svelte';

  const { label, kind, existing }: { label: string; kind: string; existing?: ConfiguredObject } = $props();
  let id = $state('');
  let stages = $state<string[][]>([]);
  const fits = (it: ConfiguredObject) =>
    kind === 'tag' ? !['tag', 'template'].includes(it.kind) : it.kind === 'primitive' && [undefined, existing?.id].includes(it.inside[0]);
  let original: string[] | undefined;
  const tagOf = (members: string[]) => element('tag', { id }, members.map((id) => element('obj_ref', { id })));

  function prepare() {
    original = existing?.members;
    [id, stages] = [existing?.id ?? '', original?.map((member) => [member]) ?? []];
  }

  function proposal() {
    const [members, title] = [stages.flat(), `${existing ? 'Change' : 'Add'} the ${kind} ${id}`];
    if (kind === 'tag') return { title, wish: { do: 'define', definition: tagOf(members), original: original && tagOf(original) } };
    return { title, wish: original ? { do: 'set-members', group: id, members, original } : { do: 'add-group', id, members } };
  }
</script>

<Form {label} configures title={existing ? `Members of ${existing.id}` : `New ${kind}`} {prepare} {proposal}>
  <p class="quiet">{kind === 'tag' ? 'A tag names resources that you start, stop or filter together.' : 'Members run on one node and start in this order.'}</p>
  {#if !existing}<label>Name <input bind:value={id} required pattern={ID} /></label>{/if}
  <Stages bind:stages names={resourceNames(fits)} noun="member" required />
</Form>
