<script lang="ts">
  // The resource sets of a constraint.
  import { ACTIONS, childrenOf, element, remove, ROLES } from '../lib/definition';
  import type { Definition } from '../lib/types';
  import Attribute from './Attribute.svelte';

  const { constraint, names }: { constraint: Definition; names: string[] } = $props();
  const HINTS: Record<string, string> = {
    rsc_order: 'Each set starts after the set above it. The members of a sequential set start from left to right.',
    rsc_colocation: 'Each set is placed with the set below it. In a sequential set, each member is placed with the one before it.',
  };
  const sets = $derived(childrenOf(constraint, 'resource_set'));
  const hint = $derived(HINTS[constraint.tag]);

  function add(set: Definition, select: HTMLSelectElement) {
    set.children.push(element('resource_ref', { id: select.value }));
    select.value = '';
  }

  function moveUp({ children }: Definition, it: Definition) {
    const index = children.indexOf(it);
    children.splice(index - 1, 0, ...children.splice(index, 1));
  }
</script>

{#if hint}<p class="quiet">{hint}</p>{/if}
{#each sets as set, index (set)}
  <fieldset class="stack">
    <legend>Set {index + 1}</legend>
    <div class="bar">
      {#if set.attributes['id-ref']}Same as {set.attributes['id-ref']}{:else}
        {#each set.children as it (it)}<button type="button" aria-label="Remove {it.attributes.id}" onclick={() => remove(set, it)}>{it.attributes.id} ×</button>{/each}
        <select aria-label="Add to set {index + 1}" required={!set.children.length} onchange={(event) => add(set, event.currentTarget)}>
          <option value="">Add a resource</option>
          {#each names.filter((id) => !set.children.some((it) => it.attributes.id === id)) as name (name)}<option>{name}</option>{/each}
        </select>
      {/if}
      <span class="grow"></span>
      {#if index}<button type="button" aria-label="Move set {index + 1} up" onclick={() => moveUp(constraint, set)}>↑</button>{/if}
      {#if sets.length > 1}<button type="button" aria-label="Remove set {index + 1}" onclick={() => remove(constraint, set)}>×</button>{/if}
    </div>
    <div class="row">
      {#if hint}<Attribute of={set} name="sequential" label="Sequential" fallback="true (default)" options={['false']} />{/if}
      {#if constraint.tag === 'rsc_order'}
        <Attribute of={set} name="require-all" label="Require all" fallback="true (default)" options={['false']} />
        <Attribute of={set} name="action" label="Action" fallback="start (default)" options={ACTIONS} />
      {:else}<Attribute of={set} name="role" label="Role" fallback="any" options={ROLES} />{/if}
    </div>
  </fieldset>
{/each}
<p><button type="button" class="small" onclick={() => constraint.children.splice(sets.length, 0, element('resource_set'))}>Add a set</button></p>
