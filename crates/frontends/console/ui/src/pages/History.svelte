<script lang="ts">
  import { parameter } from '../lib/address.svelte';
  import { period, routeInPeriod } from '../lib/period';
  import { shared } from '../lib/state.svelte';
  import type { Line } from '../lib/types';
  import Card from '../parts/Card.svelte';
  import Data from '../parts/Data.svelte';
  import Lines from '../parts/Lines.svelte';
  import Period from '../parts/Period.svelte';
  import Tabs from '../parts/Tabs.svelte';
  import Incidents from './Incidents.svelte';
  import Plans from './Plans.svelte';
  import Reports from './Reports.svelte';
  import Versions from './Versions.svelte';

  const { tab, item }: { tab: string; item: number } = $props();
  const filter = parameter('filter');
  const ALL = { incidents: 'Incidents', everything: 'Events', configuration: 'Configuration', plans: 'Transitions', reports: 'Logs and reports' };
  const tabs = $derived(Object.fromEntries(Object.entries(ALL).filter(([name]) => shared.cluster.node || !['configuration', 'reports'].includes(name))));
</script>

<Tabs title="History" {tab} {tabs} query={String(period())} />
{#if !item}<Period />{/if}
{#if tab === 'configuration'}<Versions {item} />
{:else if tab === 'plans'}<Plans {item} />
{:else if tab === 'reports'}<Reports />
{:else if tab === 'everything'}
  <Card title="Events">
    {#snippet tools()}<input type="search" aria-label="Filter" placeholder="Search all events" bind:value={filter.value} />{/snippet}
    <Data path={routeInPeriod('events', filter.value)}>{#snippet children(lines: Line[])}<Lines {lines} />{#if lines.length >= 300}<small>Only the newest 300 are shown. Narrow the period or the filter for others.</small>{/if}{/snippet}</Data>
  </Card>
{:else}<Incidents {item} />{/if}
<small>Times are in this browser's zone, {Intl.DateTimeFormat().resolvedOptions().timeZone}.</small>
