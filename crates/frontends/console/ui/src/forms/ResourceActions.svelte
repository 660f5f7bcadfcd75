<script lang="ts">
  // The actions on a resource other than start and stop. The rare ones look like links.
  import { go } from '../lib/address.svelte';
  import { nodeNames, shared } from '../lib/state.svelte';
  import type { ConfiguredObject } from '../lib/types';
  import { ID, placesOf } from '../lib/words';
  import Act from '../parts/Act.svelte';
  import Choice from './Choice.svelte';
  import Form from './Form.svelte';

  const { it }: { it: ConfiguredObject } = $props();
  const MINUTES: Record<string, number> = { '15 minutes': 15, '1 hour': 60, '8 hours': 480, '1 day': 1440, '1 week': 10080 };
  const resource = $derived(it.id);
  const { leftovers, objects, rows, nodes } = $derived(shared.cluster);
  const isLeft = $derived(leftovers.some(({ offer }) => offer?.wish.do === 'hands-off' && offer.wish.resource === resource));
  // instances and members are placed with what they belong to
  const whole = $derived(objects.find(({ id }) => id === it.inside.at(-1)) ?? it);
  const restarted = $derived(whole.kind === 'group' ? resource : whole.id);
  const promotable = $derived(whole.kind === 'promotable clone');
  const places = $derived(placesOf(rows.find(({ id }) => id === whole.id), nodes, promotable ? 'promoted' : undefined));
  const initial = { node: '', stay: false, promoted: false, lifetime: '', name: '' };
  let form = $state({ ...initial });
  const prepare = () => (form = { ...initial });
  const subject = (promoted: boolean) => (promoted ? `the promoted role of ${whole.id}` : whole.id);
  const move = () => ({
    title: `Move ${subject(promotable)} ${form.node ? `to ${form.node}` : `away from ${places[0]}`}`,
    wish: { do: 'move', resource: whole.id, node: form.node || places[0], away: !form.node, stay: form.stay, promoted: promotable },
  });
  const ban = () => ({
    title: `Ban ${subject(form.promoted)} from ${form.node}`,
    wish: { do: 'keep-off', ...form, resource: whole.id, minutes: MINUTES[form.lifetime] },
  });
  const refresh = () => ({ title: `Refresh ${resource}`, wish: { do: 'look-again', resource, node: form.node || null } });
  const rename = () => ({ title: `Rename ${resource} to ${form.name}`, wish: { do: 'rename', resource, name: form.name } });
</script>

<Act label="Restart" title="Restart {restarted}" wish={{ do: 'restart', resource: restarted }} />
{#if whole.kind !== 'clone' && (whole.kind !== 'bundle' || places.length < 2)}
  <Form label={promotable ? 'Move promoted role' : 'Move'} title="Move {subject(promotable)}" {prepare} proposal={move}>
    <Choice label="To node" names={nodeNames()} none={places.length === 1 ? `any node except ${places[0]}` : undefined} bind:value={form.node} />
    <label class="check"><input type="checkbox" bind:checked={form.stay} /> Keep it {form.node ? 'there' : 'away'} with a constraint</label>
    <small>Otherwise the move leaves no constraint. It finishes even if you close the browser.</small>
  </Form>
{/if}
<Act label="Clean up" hint="Clear the failures" title="Clean up {resource}" wish={{ do: 'forget-failures', resource }} />
<div class="minor">
  <Form label="Ban" title="Ban {whole.id} from a node" {prepare} proposal={ban}>
    <Choice label="Node" names={nodeNames()} bind:value={form.node} />
    <Choice label="Duration" names={Object.keys(MINUTES)} none="until the ban is deleted" bind:value={form.lifetime} />
    {#if promotable}<label class="check"><input type="checkbox" bind:checked={form.promoted} /> Only the promoted role</label>{/if}
  </Form>
  <Act label={isLeft ? 'Manage' : 'Maintenance'} title={isLeft ? `Manage ${resource}` : `Put ${resource} in maintenance`} wish={{ do: 'hands-off', resource, on: !isLeft }} />
  <Form label="Refresh" hint="Clear the operation history and probe again" title="Refresh {resource}" {prepare} proposal={refresh}>
    <Choice label="Node" names={nodeNames()} none="all nodes" bind:value={form.node} />
  </Form>
  <Form label="Rename" configures title="Rename {resource}" {prepare} proposal={rename} done={() => go('resources')}>
    <label>New name <input bind:value={form.name} required pattern={ID} /></label>
    <small>The resource must be stopped. Constraints, tags and fencing levels are updated; parameters and scripts that name it are not.</small>
  </Form>
</div>
