<script lang="ts">
  import Fields, { changed } from '../forms/Fields.svelte';
  import Text from '../forms/Text.svelte';
  import { parameter } from '../lib/address.svelte';
  import { ask, download, route } from '../lib/server';
  import { propose, shared } from '../lib/state.svelte';
  import type { Field, Pair, Settings } from '../lib/types';
  import { count } from '../lib/words';
  import Card from '../parts/Card.svelte';
  import Data from '../parts/Data.svelte';
  import Tabs from '../parts/Tabs.svelte';
  import Access from './Access.svelte';
  import Alerts from './Alerts.svelte';

  const { tab }: { tab: string } = $props();
  const TABS = { options: 'Cluster properties', 'resource-defaults': 'Resource defaults', 'operation-defaults': 'Operation defaults', alerts: 'Alerts', access: 'Access', text: 'As text', xml: 'As XML' };
  const filter = parameter('filter');
  let edits = $state<Record<string, string>>({});

  function submit(event: SubmitEvent, of: string, values: Pair[]) {
    event.preventDefault();
    propose({ title: `Change ${values.map(([name]) => name).join(', ')}`, wish: { do: 'set', of, values } }, () => (edits = {}));
  }
</script>

{#snippet form(of: keyof typeof TABS, table: string, set: Pair[])}
  {const values = $derived(changed(edits, set))}
  <Card title={TABS[of]}>
    {#snippet tools()}<input type="search" aria-label="Filter" placeholder="Search all" bind:value={filter.value} />{/snippet}
    <form onsubmit={(event) => submit(event, of, values)}>
      <Data fixed path={route('fields', table)}>
        {#snippet children({ fields }: { fields: Field[] })}<Fields {fields} {set} filter={filter.value} disabled={!shared.cluster.rights.write_all} bind:edits />{/snippet}
      </Data>
      {#if values.length}
        <div class="bar buttons">
          <button class="main">Preview</button><button type="button" onclick={() => (edits = {})}>Reset</button>{count(values.length, 'setting')} changed
        </div>
      {/if}
    </form>
  </Card>
{/snippet}

<Tabs title="Settings" tabs={TABS} {tab} />
{#if tab === 'text' || tab === 'xml'}
  <Card title="Configuration (secrets masked)">
    {#snippet tools()}
      <Text label="Add as text" />
      <button onclick={async () => download('cib.xml', await ask<string>(route('cib')))}>Download with status</button>
    {/snippet}
    <Data path={route(tab)}>{#snippet children(text: string)}<pre>{text}</pre>{/snippet}</Data>
  </Card>
{:else}
  <Data path={route('settings')}>
    {#snippet children(settings: Settings)}
      {#if tab === 'access'}<Access access={settings.access} />
      {:else if tab === 'alerts'}<Alerts alerts={settings.alerts} />
      {:else if tab === 'resource-defaults'}{@render form(tab, 'resource', settings.resource_defaults)}
      {:else if tab === 'operation-defaults'}{@render form(tab, 'operation', settings.operation_defaults)}
      {:else}{@render form('options', 'cluster', settings.options)}{/if}
    {/snippet}
  </Data>
{/if}
