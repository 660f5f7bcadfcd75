<script lang="ts">
  // Who changed the configuration; each change can be taken back by itself.
  import { linkTo, parameter } from '../lib/address.svelte';
  import { routeInPeriod } from '../lib/period';
  import { route } from '../lib/server';
  import type { Version } from '../lib/types';
  import { when } from '../lib/words';
  import Act from '../parts/Act.svelte';
  import Card from '../parts/Card.svelte';
  import Data from '../parts/Data.svelte';
  import Fold from '../parts/Fold.svelte';
  import Stepper from '../parts/Stepper.svelte';

  const { item }: { item: number } = $props();
  const filter = parameter('filter');
  const most = $derived(item ? Infinity : 4);
  const fits = (it: Version) => (item ? it.number === item : `${it.user} ${it.command} ${it.differences}`.toLowerCase().includes(filter.value.toLowerCase()));
</script>

<Data path={routeInPeriod('versions')}>
  {#snippet children(versions: Version[])}
    <Card title={item ? `Change ${item}` : 'Changes'}>
      {#snippet tools()}
        {#if item}<Stepper tab="configuration" all={versions.map((it) => it.number)} current={item} />
        {:else}<input type="search" aria-label="Filter" placeholder="Filter" bind:value={filter.value} />{/if}
      {/snippet}
      <ul class="list">
        {#each versions.filter(fits) as it (it.number)}
          <li>
            <a class="chip" aria-label="Change {it.number}" href={linkTo('history', 'configuration', it.number)}>{it.number}</a>
            <div class="grow">
              {#each it.differences.slice(0, most) as text}<div>{text}</div>{/each}
              {#if it.differences.length > most}<div>and {it.differences.length - most} more</div>{/if}
              <small><b>{it.user ?? 'the cluster'}</b> with {it.program} on {it.node}, {when(it.at * 1000)}</small>
              {#if it.command}<small class={['block', { clipped: !item }]}><code>{it.command}</code></small>{/if}
            </div>
            <Act label="Undo" configures title="Undo change {it.number}" wish={{ do: 'undo', number: it.number }} />
          </li>
        {:else}<li class="quiet">No matching changes.</li>{/each}
      </ul>
    </Card>
  {/snippet}
</Data>
{#if item}
  <Card title="Later changes">
    <Data path={route('version', String(item))}>
      {#snippet children(version: { xml: string; since: string[] })}
        <ul>{#each version.since as text}<li>{text}</li>{:else}<li>Nothing has changed since.</li>{/each}</ul>
        <Fold title="The configuration after change {item} as XML"><pre>{version.xml}</pre></Fold>
      {/snippet}
    </Data>
  </Card>
{/if}
