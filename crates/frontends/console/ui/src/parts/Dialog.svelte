<script lang="ts">
  // Modal for as long as it is rendered. Without `close` it cannot be dismissed.
  import { onMount, type Snippet } from 'svelte';

  const { title, close, children }: { title: string; close?: () => void; children: Snippet } = $props();
  const id = $props.id();
  let dialog: HTMLDialogElement;

  onMount(() => {
    const opener = document.activeElement as HTMLElement | null;
    dialog.showModal();
    return () => opener?.focus();
  });
</script>

<dialog bind:this={dialog} class={{ narrow: !close }} aria-labelledby={id} onclose={close ?? (() => dialog.showModal())}>
  <h2 {id}>{title}</h2>
  {@render children()}
  {#if close}<button class="close" aria-label="Close" onclick={close}>×</button>{/if}
</dialog>
