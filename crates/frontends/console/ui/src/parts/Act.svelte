<script lang="ts" module>
  export interface Button {
    label: string;
    /** A tooltip other than the title. */
    hint?: string;
    /** It changes more than the role `operate` may. */
    configures?: boolean;
    danger?: boolean;
  }
</script>

<script lang="ts">
  // A button that leads to a change. It is left out for users who may not, and off while no change can be made.
  import { propose, shared } from '../lib/state.svelte';
  import type { Wish } from '../lib/types';

  type Props = Button & { title?: string; wish?: Wish; done?: () => void; onclick?: () => void };
  const { label, hint, configures, danger, title, wish, done, onclick }: Props = $props();
  const { rights, takes_changes } = $derived(shared.cluster);
  const isRefused = $derived(!takes_changes && !['confirm-fenced', 'set-running'].includes(wish?.do ?? ''));
</script>

{#if configures ? rights.write_all : rights.write_some}
  <button
    type="button"
    class={{ danger }}
    title={isRefused ? 'This node has no quorum' : (hint ?? title)}
    disabled={isRefused || shared.trouble !== null}
    onclick={onclick ?? (() => propose({ title: title!, wish: wish! }, done))}>{label}…</button>
{/if}
