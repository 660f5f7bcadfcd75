<script lang="ts">
  // What can be done with a resource without changing what it is.
  import { nodeNames, shared } from '../lib/state.svelte';
  import type { ResourcePage } from '../lib/types';
  import Act from '../parts/Act.svelte';
  import Choice from './Choice.svelte';
  import Form from './Form.svelte';

  const { page }: { page: ResourcePage } = $props();
  const MINUTES: Record<string, number> = { '15 minutes': 15, '1 hour': 60, '8 hours': 480, '1 day': 1440, '1 week': 10080 };
  const resource = $derived(page.id);
  const meta = $derived(new Map(page.meta.map(([name, value]) => [name, value.toLowerCase()])));
  const leftover = (verb: string) => shared.cluster.leftovers.some(({ offer }) => offer?.wish.do === verb && offer.wish.resource === resource);
  const isOff = $derived(meta.get('target-role') === 'stopped');
  const isLeft = $derived(leftover('hands-off'));
  // instances and members are placed with what they belong to
  const whole = $derived(shared.cluster.objects.find((it) => it.id === page.inside.at(-1)) ?? page);
  const promotable = $derived(whole.kind === 'promotable clone');
  const initial = { node: '', stay: false, promoted: false, lifetime: '' };
  let form = $state({ ...initial });
  const prepare = () => (form = { ...initial });
  const subject = (promoted: boolean) => (promoted ? `the promoted role of ${whole.id}` : whole.id);
  const move = () => ({ title: `Move ${subject(promotable)} to ${form.node}`, wish: { do: 'move', ...form, resource: whole.id, promoted: promotable } });
  const keepOff = () => ({
    title: `Keep ${subject(form.promoted)} off ${form.node}`,
    wish: { do: 'keep-off', ...form, resource: whole.id, minutes: MINUTES[form.lifetime] },
  });
  const lookAgain = () => ({ title: `Look again at ${resource}`, wish: { do: 'look-again', resource, node: form.node || null } });
</script>

<Act label={isOff ? 'Start' : 'Stop'} title="{isOff ? 'Start' : 'Stop'} {resource}" wish={{ do: isOff ? 'enable' : 'disable', resource }} />
{#if whole.kind !== 'clone'}
  <Form label={promotable ? 'Move promoted role' : 'Move'} title="Move {subject(promotable)}" {prepare} proposal={move}>
    <Choice label="To node" names={nodeNames()} bind:value={form.node} />
    <label class="check"><input type="checkbox" bind:checked={form.stay} /> Keep it there with a constraint</label>
    <small>Otherwise the move leaves nothing behind. It is finished even if you close the browser.</small>
  </Form>
{/if}
<Form label="Keep off" hint="ban" title="Keep {whole.id} off a node" {prepare} proposal={keepOff}>
  <Choice label="Node" names={nodeNames()} bind:value={form.node} />
  <Choice label="For" names={Object.keys(MINUTES)} none="as long as the constraint exists" bind:value={form.lifetime} />
  {#if promotable}<label class="check"><input type="checkbox" bind:checked={form.promoted} /> Only the promoted role</label>{/if}
</Form>
<Act
  label={isLeft ? 'Manage again' : 'Hands off'}
  hint="maintenance"
  title={isLeft ? `Manage ${resource} again` : `Stop managing ${resource}`}
  wish={{ do: 'hands-off', resource, on: !isLeft }}
/>
<Form label="Look again" hint="refresh" title="Forget the history of {resource} and probe it" {prepare} proposal={lookAgain}>
  <Choice label="Node" names={nodeNames()} none="all nodes" bind:value={form.node} />
</Form>
