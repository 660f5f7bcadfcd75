<script lang="ts" module>
  import { element, remove, setAttribute } from '../lib/definition';

  const comparison = () => element('expression', { operation: 'eq' });
  export const newRule = (attributes: Record<string, string>) => element('rule', attributes, [comparison()]);
</script>

<script lang="ts">
  // The conditions of a rule, which may contain further rules.
  import type { Definition } from '../lib/types';
  import Attribute from './Attribute.svelte';
  import Rule from './Rule.svelte';

  const { rule, path = '' }: { rule: Definition; path?: string } = $props();
  const OPERATIONS = { eq: 'is', ne: 'is not', lt: 'is less than', lte: 'is at most', gt: 'is more than', gte: 'is at least', defined: 'is defined', not_defined: 'is not defined' };
  const RANGES = [['hours', 'Hours', '9-16'], ['weekdays', 'Weekdays (Monday is 1)', '1-5'], ['monthdays', 'Days of the month', '1-7'], ['months', 'Months', '12']];
  const NEW = {
    'node attribute': comparison,
    'date range': () => element('date_expression', { operation: 'in_range' }),
    'recurring time': () => element('date_expression', { operation: 'date_spec' }, [element('date_spec')]),
    'nested rule': () => newRule({ 'boolean-op': 'or', score: '0' }),
  };
  const hasValue = (operation: string) => !operation.endsWith('defined');

  function compare(it: Definition, operation: string) {
    setAttribute(it, 'operation', operation);
    if (!hasValue(operation)) for (const name of ['value', 'type']) setAttribute(it, name);
  }
</script>

<div class="stack grow">
  {#if rule.children.length > 1}
    <select aria-label="Match" value={rule.attributes['boolean-op'] ?? 'and'} onchange={(event) => setAttribute(rule, 'boolean-op', event.currentTarget.value)}>
      <option value="and">All of these conditions must hold</option>
      <option value="or">At least one of these conditions must hold</option>
    </select>
  {/if}
  {#each rule.children as it, index (it)}
    {const { operation } = $derived(it.attributes)}
    <fieldset class="row">
      <legend>Condition {path}{index + 1}</legend>
      {#if it.tag === 'expression'}
        <Attribute of={it} name="attribute" label="Node attribute" example="#uname" />
        <select aria-label="Comparison" value={operation} onchange={(event) => compare(it, event.currentTarget.value)}>
          {#each Object.entries(OPERATIONS) as [value, words] (value)}<option {value}>{words}</option>{/each}
        </select>
        {#if hasValue(operation)}
          <Attribute of={it} name="value" label="Value" />
          <Attribute of={it} name="type" label="Compare as" fallback="automatic" options={['string', 'integer', 'number', 'version']} />
        {/if}
      {:else if operation === 'date_spec'}
        {#each RANGES as [name, label, example] (name)}<Attribute of={it.children[0]} {name} {label} {example} fallback="any" />{/each}
      {:else if it.tag === 'date_expression'}
        {#if operation !== 'lt'}<Attribute of={it} name="start" label="From (cluster time)" example="2030-12-24 18:00" fallback={it.attributes.end && 'any'} />{/if}
        {#if operation !== 'gt' && !it.children.length}<Attribute of={it} name="end" label="Until" example="2030-12-27 06:00" fallback={it.attributes.start && 'any'} />{/if}
      {:else if it.children.length}<Rule rule={it} path="{path}{index + 1}." />
      {:else}<p class="grow quiet">This condition can only be edited as text.</p>{/if}
      {#if rule.children.length > 1}<button type="button" aria-label="Remove condition {path}{index + 1}" onclick={() => remove(rule, it)}>×</button>{/if}
    </fieldset>
  {/each}
  <div class="bar">
    {#each Object.entries(NEW) as [name, make] (name)}<button type="button" class="small" onclick={() => rule.children.push(make())}>Add {name}</button>{/each}
  </div>
</div>
