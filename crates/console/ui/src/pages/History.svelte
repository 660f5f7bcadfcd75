<script lang="ts">
  import { parameter } from '../lib/address.svelte';
  import { route } from '../lib/server';
  import type { Line } from '../lib/types';
  import Card from '../parts/Card.svelte';
  import Data from '../parts/Data.svelte';
  import Lines from '../parts/Lines.svelte';
  import Tabs from '../parts/Tabs.svelte';
  import Incidents from './Incidents.svelte';
  import Plans from './Plans.svelte';
  import Versions from './Versions.svelte';

  const { tab, item }: { tab: string; item: number } = $props();
  const filter = parameter('filter');
</script>

<Tabs title="History" {tab} tabs={{ incidents: 'Incidents', everything: 'Everything', configuration: 'Configuration', plans: 'Plans' }} />
{#if tab === 'configuration'}<Versions {item} />
{:else if tab === 'plans'}<Plans {item} />
{:else if tab === 'everything'}
  <Card title="The newest events">
    {#snippet tools()}<input type="search" aria-label="Filter" placeholder="Search all events" bind:value={filter.value} />{/snippet}
    <Data path={route('events', filter.value)}>{#snippet children(lines: Line[])}<Lines {lines} />{/snippet}</Data>
  </Card>
{:else}<Incidents {item} />{/if}
<small>Times are in this browser's zone, {Intl.DateTimeFormat().resolvedOptions().timeZone}.</small>
