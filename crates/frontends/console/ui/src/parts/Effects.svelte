<script lang="ts">
  // What a change or a failure does to services, the worst first.
  import type { Effects } from '../lib/types';
  import { count } from '../lib/words';

  const { effects }: { effects: Effects } = $props();
  const KINDS = [
    ['down', 'bad', 'service stays down', 'services stay down'],
    ['interrupted', 'notable', 'service is interrupted', 'services are interrupted'],
    ['starts', 'good', 'service starts', 'services start'],
    ['unnoticed', 'plain', 'resource changes without an interruption', 'resources change without an interruption'],
    ['anyway', 'plain', 'resource is already changing', 'resources are already changing'],
  ];
  const of = (kind: string) => effects.services.filter((it) => it.kind === kind);
</script>

{#if !of('down').length && !of('interrupted').length}<p class="callout good"><i class="sign"></i><b>No service is interrupted.</b></p>{/if}
{#each KINDS as [kind, tone, one, many]}
  {#if of(kind).length}
    <div class="callout {tone}">
      <table class="effects">
        <caption><i class="sign"></i>{count(of(kind).length, one, many)}</caption>
        <tbody>{#each of(kind) as it}<tr><th scope="row">{it.resource}</th><td>{it.text}</td><td>{it.detail}</td></tr>{/each}</tbody>
      </table>
    </div>
  {/if}
{/each}
{#if effects.endless}<p class="callout bad">Further actions would follow: the cluster does not become idle.</p>{/if}
<p class="quiet">
  {#if effects.untouched}{count(effects.untouched, 'running resource is', 'running resources are')} not affected.{/if}
  {#if effects.fenced.length}<b class="bad">Fenced: {effects.fenced.join(', ')}.</b>
  {:else}No node is fenced{effects.at_risk.length ? `, unless a stop fails on ${effects.at_risk.join(' or ')}` : ''}.{/if}
</p>
