<script lang="ts">
  // An ordered list of steps, each with one name or, if `several`, more. Steps are dragged, or moved by their buttons.
  import { tick } from 'svelte';

  type Props = { stages: string[][]; names: string[]; noun: string; several?: boolean; repeats?: boolean; required?: boolean };
  let { stages = $bindable(), names, noun, several, repeats, required }: Props = $props();
  const free = $derived(names.filter((name) => repeats || !stages.flat().includes(name)));
  let dragged = 0;

  async function move(from: number, to: number) {
    const focused = document.activeElement as HTMLElement;
    stages.splice(Math.max(to, 0), 0, ...stages.splice(from, 1));
    await tick();
    focused.focus();
  }

  function remove(index: number, name: string) {
    stages[index] = stages[index].filter((other) => other !== name);
    stages = stages.filter((stage) => stage.length);
  }
</script>

{#snippet adder(label: string, add: (name: string) => void)}
  <select
    aria-label={label}
    required={required && !stages.length}
    onchange={({ currentTarget }) => {
      add(currentTarget.value);
      currentTarget.value = '';
    }}
  >
    <option value="">{label}</option>
    {#each free as name (name)}<option>{name}</option>{/each}
  </select>
{/snippet}

<ol class="list">
  {#each stages as stage, index (stage)}
    <li draggable="true" ondragstart={() => (dragged = index)} ondragover={(event) => event.preventDefault()} ondrop={() => move(dragged, index)}>
      <b>{index + 1}.</b>
      <span class="grow links">
        {#each stage as name}<button type="button" aria-label="Remove {name}" onclick={() => remove(index, name)}>{name} ×</button>{/each}
      </span>
      {#if several}{@render adder(`Add to ${noun} ${index + 1}`, (name) => stage.push(name))}{/if}
      <button type="button" aria-label="Move {stage} up" onclick={() => move(index, index - 1)}>↑</button>
      <button type="button" aria-label="Move {stage} down" onclick={() => move(index, index + 1)}>↓</button>
    </li>
  {/each}
  <li>{@render adder(`Add a ${noun}`, (name) => stages.push([name]))}</li>
</ol>
