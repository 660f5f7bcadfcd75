<script lang="ts">
  // A new or existing constraint of any kind.
  import { ACTIONS, childrenOf, CONSTRAINTS, element, remove, ROLES, setAttribute } from '../lib/definition';
  import { route } from '../lib/server';
  import { nodeNames, read, resourceNames } from '../lib/state.svelte';
  import type { Definition, Sentence } from '../lib/types';
  import Attribute from './Attribute.svelte';
  import Form from './Form.svelte';
  import Rule, { newRule } from './Rule.svelte';
  import Sets from './Sets.svelte';

  const { kind, id, about }: { kind: Sentence['kind']; id?: string; about?: string } = $props();
  /** Without sets: the attribute and label of each resource, and of its role or action. */
  const ENDS = {
    location: [['rsc', 'Resource', 'role', 'Role']],
    together: [['rsc', 'Resource', 'rsc-role', 'Role'], ['with-rsc', 'With resource', 'with-rsc-role', 'With role']],
    order: [['first', 'First', 'first-action', 'First action'], ['then', 'Then', 'then-action', 'Then action']],
    ticket: [['rsc', 'Resource', 'rsc-role', 'Role']],
  };
  const DEFAULTS = { location: { score: '100' }, together: { score: 'INFINITY' }, order: { kind: 'Mandatory', 'then-action': 'start' }, ticket: {} };
  const noun = $derived(CONSTRAINTS[kind].toLowerCase());
  let it = $state(element(''));
  let original = $state.raw<Definition>();
  const [sets, rules] = $derived([childrenOf(it, 'resource_set'), childrenOf(it, 'rule')]);
  const hasPattern = $derived(Boolean(original?.attributes['rsc-pattern']));

  async function prepare() {
    original = id ? await read<Definition>(route('definition', id)) : undefined;
    it = structuredClone(original) ?? element(`rsc_${noun}`, { ...DEFAULTS[kind] });
    if (about) it.attributes[ENDS[kind][0][0]] = about;
  }

  function take(name: string) {
    const value = it.attributes[name];
    setAttribute(it, name);
    return value;
  }

  function useSets() {
    // then-action defaults to first-action, but a set's action to start
    setAttribute(it, 'then-action', it.attributes['then-action'] ?? it.attributes['first-action']);
    const made = ENDS[kind].map(([name, , qualifier]) => {
      const id = take(name);
      const set = element('resource_set', {}, id ? [element('resource_ref', { id })] : []);
      setAttribute(set, kind === 'order' ? 'action' : 'role', take(qualifier));
      return set;
    });
    it.children.unshift(...made);
  }

  function useRule(on: boolean) {
    if (on) {
      const [rule, node] = [newRule({ score: take('score') ?? '100' }), take('node')];
      if (node) Object.assign(rule.children[0].attributes, { attribute: '#uname', value: node });
      setAttribute(rule, 'role', take('role'));
      it.children.push(rule);
    } else {
      for (const name of ['score', 'role']) setAttribute(it, name, it.attributes[name] ?? rules[0].attributes[name]);
      for (const rule of rules) remove(it, rule);
    }
  }

  const proposal = () => ({ title: id ? `Change ${id}` : `Add the ${noun} constraint`, wish: { do: 'define', definition: it, original } });
</script>

{#snippet flag(name: string, label: string)}<Attribute of={it} {name} {label} fallback="default" options={['true', 'false']} />{/snippet}

<Form label={id ? 'Edit' : 'Add'} configures={kind !== 'location'} title={id ? `Edit ${id}` : `New ${noun} constraint`} {prepare} {proposal} textOf={id}>
  {#if sets.length}<Sets constraint={it} names={resourceNames()} />
  {:else}
    {#each ENDS[kind] as [name, label, qualifier, qualifierLabel] (name)}
      <div class="row">
        {#if hasPattern}<Attribute of={it} name="rsc-pattern" label="Resource pattern" />
        {:else}<Attribute of={it} {name} {label} options={resourceNames()} />{/if}
        {#if kind === 'order'}<Attribute of={it} name={qualifier} label={qualifierLabel} fallback={name === 'first' ? 'start (default)' : 'same as the first'} options={ACTIONS} />
        {:else if !rules.length || it.attributes.role}<Attribute of={it} name={qualifier} label={qualifierLabel} fallback="any" options={ROLES} />{/if}
      </div>
    {/each}
    {#if !hasPattern && !it.attributes['node-attribute']}<p><button type="button" class="small" onclick={useSets}>Use resource sets</button></p>{/if}
  {/if}
  {#if kind === 'location'}
    <label class="check"><input type="checkbox" bind:checked={() => rules.length > 0, useRule} /> Select nodes by a rule</label>
    {#each rules as rule (rule)}
      {#if rule.attributes['id-ref']}<p>Uses the rule {rule.attributes['id-ref']}.</p>
      {:else}
        <Rule {rule} />
        <div class="row">
          {#if !rule.attributes['score-attribute']}<Attribute of={rule} name="score" label="Score" />{/if}
          {#if !rule.attributes.score}<Attribute of={rule} name="score-attribute" label="Or score from node attribute" />{/if}
          <Attribute of={rule} name="role" label="Applies to role" fallback="any" options={ROLES} />
        </div>
      {/if}
    {:else}
      <div class="row"><Attribute of={it} name="node" label="Node" options={nodeNames()} /><Attribute of={it} name="score" label="Score" /></div>
    {/each}
  {/if}
  <div class="row">
    {#if kind === 'location'}
      <Attribute of={it} name="resource-discovery" label="Resource discovery" fallback="always (default)" options={['never', 'exclusive']} />
    {:else if kind === 'together'}
      <Attribute of={it} name="score" label="Score" fallback={id && '0'} />
      {#if !sets.length}<Attribute of={it} name="node-attribute" label="Node attribute" fallback="#uname" />{/if}
      {@render flag('influence', 'Influence')}
    {:else if kind === 'order'}
      {#if original?.attributes.score}<Attribute of={it} name="score" label="Score" />
      {:else}<Attribute of={it} name="kind" label="Kind" fallback="default" options={['Mandatory', 'Optional', 'Serialize']} />{/if}
      {@render flag('symmetrical', 'Symmetrical')}
      {#if !sets.length}{@render flag('require-all', 'Require all')}{/if}
    {:else}
      <Attribute of={it} name="ticket" label="Ticket" />
      <Attribute of={it} name="loss-policy" label="Loss policy" fallback="stop (default)" options={['demote', 'freeze', 'fence']} />
    {/if}
    {#if !id}<Attribute of={it} name="id" label="Constraint name" fallback="automatic" />{/if}
  </div>
  {#if kind === 'location' || kind === 'together'}<small>A score of INFINITY means always, and -INFINITY never. Other scores are weighed against each other and stickiness.</small>{/if}
</Form>
