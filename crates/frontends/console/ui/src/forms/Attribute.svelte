<script lang="ts">
  // One attribute of a definition: a choice if it has `options`. With a `fallback` it is optional.
  import { setAttribute } from '../lib/definition';
  import type { Definition } from '../lib/types';

  type Props = { of: Definition; name: string; label: string; options?: string[]; fallback?: string; example?: string };
  const { of, name, label, options, fallback, example }: Props = $props();
  const id = $props.id();
  const get = () => of.attributes[name] ?? '';
  const set = (value: string) => setAttribute(of, name, value);
</script>

<div class="attribute">
  <label for={id}>{label}</label>
  {#if options}
    <select {id} bind:value={get, set} required={!fallback}>
      <option value="">{fallback ?? 'choose'}</option>
      {#each new Set([...options, get()].filter(Boolean)) as word (word)}<option>{word}</option>{/each}
    </select>
  {:else}
    <input {id} bind:value={get, set} required={!fallback} placeholder={example ? `e.g. ${example}` : fallback} autocapitalize="none" />
  {/if}
</div>
