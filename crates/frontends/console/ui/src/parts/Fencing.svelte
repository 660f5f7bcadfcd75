<script lang="ts">
  // How far one can rely on a node being fenced.
  import { shared } from '../lib/state.svelte';
  import type { NodeRow } from '../lib/types';
  import { ago, duration, when } from '../lib/words';

  const { node }: { node: NodeRow } = $props();
  const [tone, badge] = $derived.by(() => {
    if (node.kind === 'guest') return ['plain', 'by stopping its container'];
    if (!shared.cluster.fencing_enabled) return ['bad', 'fencing is disabled'];
    if (!node.fenced_by.length) return ['bad', 'cannot be fenced'];
    if (node.fencing_failure !== null) return ['bad', 'last attempt failed'];
    return node.proof ? ['good', `tested ${ago(node.proof.at * 1000, shared.now)}`] : ['notable', 'never tested'];
  });
</script>

<span class="pill {tone}">{badge}</span>
{#if node.fenced_by.length}<small class="block">Device: {node.fenced_by.map((way) => way.join(' and ')).join('; fallback: ')}</small>{/if}
{#if node.fencing_failure}<small class="block bad">{node.fencing_failure}</small>{/if}
{#if node.last_fenced}<small class="block sentence">{node.last_fenced}</small>{/if}
{#if node.proof}
  <small class="block">{when(node.proof.at * 1000)}: {node.proof.how}{node.proof.took_ms === null ? '' : `, ${duration(node.proof.took_ms)}`}</small>
{/if}
