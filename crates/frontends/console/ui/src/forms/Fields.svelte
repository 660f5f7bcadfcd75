<script lang="ts" module>
  import type { Field as Description, Pair } from '../lib/types';

  /** The edits that differ from what is set; an empty value removes a name. */
  export const changed = (edits: Record<string, string>, set: Pair[] = []) =>
    Object.entries(edits).filter(([name, value]) => value !== (new Map(set).get(name) ?? ''));
</script>

<script lang="ts">
  // Settings: those that are required, usual or set, and the rest behind a fold. `edits` has only what was typed.
  import { count } from '../lib/words';
  import Fold from '../parts/Fold.svelte';
  import Field from './Field.svelte';

  type Props = { fields: Description[]; edits: Record<string, string>; set?: Pair[]; examples?: Pair[]; filter?: string; disabled?: boolean };
  let { fields, edits = $bindable(), set, examples, filter = '', disabled }: Props = $props();
  const values = $derived(new Map(set));
  const all = $derived.by((): Description[] => {
    // a setting is edited under the name that it has in the configuration
    const known = fields.map((it) => ({ ...it, name: [it.name, ...(it.aliases ?? [])].find((name) => values.has(name)) ?? it.name, label: it.name }));
    const others = [...new Set([...values.keys(), ...Object.keys(edits)])].filter((name) => !known.some((it) => it.name === name));
    return [...known, ...others.map((name) => ({ name }))].filter((it) => Object.values(it).join().toLowerCase().includes(filter.toLowerCase()));
  });
  const folded = $derived(all.length > 6 ? all.filter((it) => it.advanced && !values.has(it.name) && !filter) : []);
</script>

{#snippet list(fields: Description[])}
  {#each fields as field}
    <Field
      {field}
      {disabled}
      was={set && (values.get(field.name) ?? '')}
      example={new Map(examples).get(field.name)}
      bind:value={() => edits[field.name] ?? values.get(field.name) ?? '', (value) => (edits[field.name] = value)}
    />
  {/each}
{/snippet}

<div>
  {@render list(all.filter((it) => !folded.includes(it)))}
  {#if folded.length}<Fold title={count(folded.length, 'more setting')}>{@render list(folded)}</Fold>{/if}
</div>
