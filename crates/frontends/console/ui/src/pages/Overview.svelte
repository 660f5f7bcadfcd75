<script lang="ts">
  import { SvelteSet } from 'svelte/reactivity';
  import Choice from '../forms/Choice.svelte';
  import { linkTo, parameter } from '../lib/address.svelte';
  import { newestRows, nodeNames, shared, simulate } from '../lib/state.svelte';
  import type { Row } from '../lib/types';
  import { count, FAILOVER_TONES, MARKS, placesOf } from '../lib/words';
  import Act from '../parts/Act.svelte';
  import Attentions from '../parts/Attentions.svelte';
  import Card from '../parts/Card.svelte';
  import Matrix from '../parts/Matrix.svelte';
  import Stores from '../parts/Stores.svelte';

  /** With more resources, those that are fine are left out at first if any is not. */
  const FEW = 30;
  const cluster = $derived(shared.cluster);
  const nodes = $derived(cluster.nodes);
  const [filter, show, kind, tag, node] = ['filter', 'show', 'kind', 'tag', 'node'].map(parameter);
  const isDevice = ([row]: Row[]) => row.kind === 'fence device';
  /** Each service with its parts; fence devices last. */
  const families = $derived.by(() => {
    const all: Row[][] = [];
    for (const row of newestRows()) row.depth ? all.at(-1)!.push(row) : all.push([row]);
    return [...all.filter((it) => !isDevice(it)), ...all.filter(isDevice)];
  });
  const troubled = $derived(families.filter(([row]) => row.tone !== 'good' || row.failover?.[0] === 'blocked' || Object.values(row.marks).includes('failed-before')));
  const isFiltered = $derived([filter, kind, tag, node].some((it) => it.value));
  const onlyTroubled = $derived(show.value ? show.value === 'attention' : families.length > FEW && troubled.length > 0 && !isFiltered);
  const tags = $derived(cluster.objects.filter((it) => it.kind === 'tag'));
  const tagged = $derived(tags.find((it) => it.id === tag.value)?.members.map((id) => cluster.objects.find((it) => it.id === id)?.inside.at(-1) ?? id));
  const matches = (row: Row) => `${row.id} ${row.state}`.toLowerCase().includes(filter.value.toLowerCase());
  const fits = (family: Row[]) =>
    family.some(matches) &&
    (!kind.value || family[0].kind === kind.value) &&
    (!tagged || tagged.includes(family[0].id)) &&
    (!node.value || placesOf(family[0], cluster.nodes).includes(node.value));
  const folded = $derived(isFiltered || show.value || onlyTroubled ? [] : families.filter((it) => isDevice(it) && !troubled.includes(it)));
  const shown = $derived((onlyTroubled ? troubled : families).filter((it) => fits(it) && !(folded.length > 1 && folded.includes(it))));
  /** A service has one row. Its parts follow on request, or if the filter finds them. */
  const opened = new SvelteSet<string>();
  const rows = $derived(shown.flatMap((family) => family.filter((row) => !row.depth || opened.has(family[0].id) || (filter.value && matches(row)))));
  const partCounts = $derived(new Map(families.map(([row, ...parts]) => [row.id, parts.length])));

  const services = $derived(families.filter((it) => !isDevice(it)).map(([row]) => row));
  const readiness = $derived(services.flatMap((row) => (row.failover ? [row.failover[0]] : [])));
  const unverified = $derived(readiness.filter((it) => it === 'unknown').length);
  const devices = $derived(cluster.objects.filter((it) => it.kind === 'fence device').length);
  const isFencing = $derived(cluster.fencing_enabled && ![...cluster.problems, ...cluster.risks].some((it) => it.needs_device));
  const ticket = (ticket: string, granted: boolean) => ({ do: 'ticket', ticket, granted });
</script>

{#snippet share(place: string, title: string, tones: string[], state: string)}
  <a class="card" href={linkTo(place)}>
    <small>{title}</small>
    <strong>{tones.filter((it) => it === 'good').length} <small>of {tones.length} {state}</small></strong>
    <span class="shares">{#each ['good', 'notable', 'bad'] as tone}<i class={tone} style:flex={tones.filter((it) => it === tone).length}></i>{/each}</span>
  </a>
{/snippet}

{#snippet fact(title: string, isGood: boolean, state: string, detail: string)}
  <a class="card" href={linkTo('nodes')}><small>{title}</small><strong class={{ bad: !isGood }}>{state}</strong><small>{detail}</small></a>
{/snippet}

<h1 class="unseen">Overview</h1>
{#if cluster.problems.length || cluster.risks.length}
  <Card title="Needs attention"><Attentions items={cluster.problems} tone="bad" /><Attentions items={cluster.risks} tone="notable" /></Card>
{/if}

<div class="tiles">
  {@render share('resources', 'Services', services.map((row) => row.tone), 'healthy')}
  {#if unverified && unverified === readiness.length}{@render fact('Failover', true, 'Not verified', count(unverified, 'service'))}
  {:else}{@render share('resources', 'Failover', readiness.map((it) => FAILOVER_TONES[it]), unverified ? `ready, ${unverified} not verified` : 'ready')}{/if}
  {@render share('nodes', 'Nodes', cluster.nodes.map((it) => it.tone), 'in service')}
  {@render fact('Quorum', cluster.quorate, cluster.quorate ? 'Yes' : 'No', cluster.votes ?? `DC: ${cluster.nodes.find((it) => it.dc)?.name ?? 'none'}`)}
  {@render fact('Fencing', isFencing && !cluster.fencing_fails, cluster.fencing_fails ? 'Failing' : isFencing ? 'Enabled' : cluster.fencing_enabled ? 'Incomplete' : 'Disabled', count(devices, 'device'))}
</div>

{#if cluster.rows.every((row) => row.kind === 'fence device')}
  <Card title={devices ? 'No services yet' : 'No resources yet'}>
    <div class="offers">
      <a class="card" href={linkTo('add', 'fencing')}>
        <b>1. Fencing{isFencing ? ': done' : ''}</b><small>The cluster must be able to power off a lost node before it starts any service.</small>
      </a>
      <a class="card" href={linkTo('wizard', 'virtual-ip')}><b>2. A virtual IP</b><small>An address that moves to a healthy node: the usual first service.</small></a>
    </div>
  </Card>
{/if}
{#if families.length}
  <Card title="Services by node">
    {#snippet tools()}
      <span class="switch">
        <button aria-pressed={onlyTroubled} onclick={() => (show.value = 'attention')}>Attention {troubled.length}</button>
        <button aria-pressed={!onlyTroubled} onclick={() => (show.value = 'all')}>All {families.length}</button>
      </span>
      <span class="bar desktop">
        <Choice label="Kind" none="any" names={[...new Set(families.map(([row]) => row.kind))]} bind:value={kind.value} />
        {#if tags.length}<Choice label="Tag" none="any" names={tags.map((it) => it.id)} bind:value={tag.value} />{/if}
        <Choice label="Node" none="any" names={nodeNames()} bind:value={node.value} />
      </span>
      <input type="search" aria-label="Filter" placeholder="Filter" bind:value={filter.value} />
    {/snippet}
    <Matrix {rows} {nodes} heading="Service">
      {#snippet parts({ id, name }: Row)}
        {#if partCounts.get(id)}
          {const label = $derived(count(partCounts.get(id)!, 'part'))}
          <button class="parts" aria-label="{label} of {name ?? id}" aria-expanded={opened.has(id)} onclick={() => opened.delete(id) || opened.add(id)}>{label}</button>
        {/if}
      {/snippet}
      {#snippet action({ id: resource, marks }: Row)}
        {const offer = $derived([...cluster.problems, ...cluster.leftovers].find((it) => it.offer?.wish.resource === resource)?.offer)}
        {#if offer}<Act {...offer} />{:else if Object.keys(marks).length}<Act label="Stop" title="Stop {resource}" wish={{ do: 'disable', resource }} />{/if}
      {/snippet}
    </Matrix>
    <p class="bar">
      <small class="grow">{#if folded.length > 1}<button class="small" onclick={() => (show.value = 'all')}>Show {folded.length} fence devices</button>{:else if shown.length < families.length}{families.length - shown.length} more {isFiltered ? 'hidden by the filter' : 'without problems'}.{/if}</small>
      {#each Object.entries(MARKS) as [mark, word]}<small class="desktop"><i class="mark {mark}"></i> {word}</small>{/each}
    </p>
  </Card>
{/if}

<Stores stores={cluster.stores} />

{#if cluster.leftovers.length}<Card title="Manual overrides"><Attentions items={cluster.leftovers} tone="plain" /></Card>{/if}

{#if cluster.tickets.length}
  <Card title="Tickets">
    <ul class="list">
      {#each cluster.tickets as [id, granted]}
        {const [verb, done] = $derived(granted ? ['Revoke', 'revoked'] : ['Grant', 'granted'])}
        <li>
          <span class="grow">{id} <span class="pill {granted ? 'good' : 'plain'}">{granted ? 'granted' : 'not granted'}</span></span>
          <button onclick={() => simulate({ title: `What if ${id} is ${done}`, wish: ticket(id, !granted) })}>What if it is {done}</button>
          <Act label={verb} configures title="{verb} {id}" wish={ticket(id, !granted)} />
        </li>
      {/each}
    </ul>
    <small>Only one site may hold a ticket. If you use booth, grant and revoke tickets there.</small>
  </Card>
{/if}
