<script lang="ts">
  // A button that opens a form, which ends in a preview. What was typed stays until the change is made or cancelled.
  import type { Snippet } from 'svelte';
  import { propose } from '../lib/state.svelte';
  import type { Proposal } from '../lib/types';
  import Act, { type Button } from '../parts/Act.svelte';
  import Dialog from '../parts/Dialog.svelte';

  type Props = Button & { title: string; prepare?: () => unknown; proposal: () => Proposal; children: Snippet };
  const { title, prepare, proposal, children, ...button }: Props = $props();
  let isOpen = $state(false);
  let problem = $state('');
  const close = () => (isOpen = false);

  async function open() {
    problem = '';
    try {
      await prepare?.();
    } catch (error) {
      problem = (error as Error).message;
    }
    isOpen = true;
  }

  function submit(event: SubmitEvent) {
    event.preventDefault();
    propose($state.snapshot(proposal()), close);
  }
</script>

<Act {...button} {title} onclick={open} />
{#if isOpen}
  <Dialog {title} {close}>
    <form class="stack" onsubmit={submit}>
      {#if problem}<p class="callout notable">{problem}</p>{/if}
      {@render children()}
      <div class="bar buttons"><button class="main">Preview</button><button type="button" onclick={close}>Cancel</button></div>
    </form>
  </Dialog>
{/if}
