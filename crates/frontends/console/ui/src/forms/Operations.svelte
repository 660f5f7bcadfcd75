<script lang="ts">
  // A primitive's operations. Settings without a column stay as they are.
  import type { Operation } from '../lib/types';
  import Scroll from '../parts/Scroll.svelte';

  let { operations = $bindable() }: { operations: Operation[] } = $props();
  const id = $props.id();
  const COLUMNS = ['interval', 'timeout', 'role', 'on-fail'];
  const SUGGESTIONS = {
    name: ['monitor', 'start', 'stop', 'promote', 'demote', 'migrate_to', 'migrate_from'],
    role: ['Promoted', 'Unpromoted', 'Stopped'],
    'on-fail': ['restart', 'stop', 'block', 'ignore', 'demote', 'standby', 'fence'],
  };
  const set = (it: Operation, name: string, value: string) => (it.values = [...new Map(it.values).set(name, value)]);
</script>

{#each Object.entries(SUGGESTIONS) as [name, words]}<datalist id="{id}-{name}">{#each words as word}<option>{word}</option>{/each}</datalist>{/each}
<Scroll label="Operations">
  <table class="inputs">
    <thead><tr><th>operation</th>{#each COLUMNS as name}<th>{name}</th>{/each}<td></td></tr></thead>
    <tbody>
      {#each operations as it, index}
        <tr>
          <td><input aria-label="Operation {index + 1}" list="{id}-name" bind:value={it.name} required /></td>
          {#each COLUMNS as name}
            <td><input aria-label="{name} of {it.name}" list="{id}-{name}" bind:value={() => new Map(it.values).get(name) ?? '', (value) => set(it, name, value)} /></td>
          {/each}
          <td><button type="button" aria-label="Remove {it.name}" onclick={() => operations.splice(index, 1)}>×</button></td>
        </tr>
      {/each}
    </tbody>
  </table>
</Scroll>
<p><button type="button" onclick={() => operations.push({ name: '', values: [] })}>Add an operation</button></p>
