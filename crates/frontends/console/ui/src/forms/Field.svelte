<script lang="ts">
  // One setting with its meaning beside it.
  import { shared } from '../lib/state.svelte';
  import type { Field } from '../lib/types';
  import { ID, MASKED } from '../lib/words';

  interface Props {
    field: Field;
    value: string;
    /** What it is now, if the resource exists. */
    was?: string;
    example?: string;
    disabled?: boolean;
  }
  let { field, value = $bindable(), was, example, disabled }: Props = $props();
  const id = $props.id();
  const words = $derived(field.kind === 'boolean' ? ['true', 'false'] : (field.words ?? []));
  // agents also take times such as 20s for integers
  const patterns: Record<string, string> = { id: ID, path: '/.*', integer: '-?\\d+[a-z]*|-?INFINITY' };
  const isChanged = $derived(was !== undefined && value !== was);
  const owner = $derived(value !== was && field.taken?.find((it) => it[1] === value)?.[0]);
</script>

<div class={['field', { set: value }]}>
  <label for={id} class={{ required: field.required }}>{field.label ?? field.name}</label>
  {#if words.length}
    <select {id} bind:value {disabled} required={field.required} aria-describedby="{id}-help">
      <option value="">{field.default ? `${field.default} (default)` : ''}</option>
      {#each new Set([...words, was || words[0]]) as word}<option>{word}</option>{/each}
    </select>
  {:else}
    <input
      {id}
      {disabled}
      bind:value
      type={field.secret || was === MASKED ? 'password' : 'text'}
      placeholder={field.default || (example && `e.g. ${example}`)}
      pattern={value === was ? undefined : patterns[field.kind ?? '']}
      required={field.required && was === undefined}
      autocomplete={field.secret ? 'new-password' : 'off'}
      onbeforeinput={({ currentTarget }) => value === MASKED && currentTarget.select()}
      autocapitalize="none"
      aria-describedby="{id}-help"
    />
  {/if}
  <div id="{id}-help" class="help">
    {#if field.long && field.long !== field.short}<details><summary>{field.short || 'Details'}</summary>{field.long}</details>{:else}{field.short}{/if}
    {#if field.label && field.label !== field.name}<span class="block">Stored under its older name, {field.name}.</span>{/if}
    {#if owner}<b class="block bad">{owner} has this value, and it should be unique.</b>{/if}
    {#if field.kind === 'id' && shared.cluster.objects.some((it) => it.id === value)}<b class="block bad">This name is taken.</b>{/if}
    {#if isChanged && field.restarts != null}<b class="block notable">{field.restarts ? 'This restarts the resource.' : 'The resource is reloaded without a restart.'}</b>{/if}
  </div>
</div>
