<script lang="ts">
  // A button that opens a form, which ends in a preview. What was typed stays until the change is made or cancelled.
  import type { Snippet } from 'svelte';
  import { propose } from '../lib/state.svelte';
  import type { Proposal } from '../lib/types';
  import Act, { type Button } from '../parts/Act.svelte';
  import Dialog from '../parts/Dialog.svelte';
  import Text from './Text.svelte';

  // `textOf` is the id of an object that can also be edited as text
  type Props = Button & { title: string; prepare?: () => unknown; proposal: () => Proposal; done?: () => void; textOf?: string; children: Snippet };
  const { title, prepare, proposal, done, textOf, children, ...button }: Props = $props();
  const id = $props.id();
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
    propose($state.snapshot(proposal()), () => {
      close();
      done?.();
    });
  }
</script>

<Act {...button} {title} onclick={open} />
{#if isOpen}
  <Dialog {title} {close}>
    <form {id} class="stack" onsubmit={submit}>
      {#if problem}<p class="callout notable">{problem}</p>{/if}
      {@render children()}
    </form>
    <div class="bar buttons">
      <button class="main" form={id}>Preview</button>
      <button onclick={close}>Cancel</button>
      {#if textOf}<span class="grow"></span><Text label="Edit as text" id={textOf} done={close} />{/if}
    </div>
  </Dialog>
{/if}
