<script lang="ts">
  // The configuration of one resource, and the forms that change it.
  import Form from '../forms/Form.svelte';
  import Members from '../forms/Members.svelte';
  import Operations from '../forms/Operations.svelte';
  import Text from '../forms/Text.svelte';
  import Values from '../forms/Values.svelte';
  import { go } from '../lib/address.svelte';
  import { CLONE_OPTIONS } from '../lib/definition';
  import { route } from '../lib/server';
  import type { Operation, ResourcePage } from '../lib/types';
  import Act from '../parts/Act.svelte';
  import Card from '../parts/Card.svelte';
  import Data from '../parts/Data.svelte';
  import Fold from '../parts/Fold.svelte';
  import Names from '../parts/Names.svelte';
  import Pairs from '../parts/Pairs.svelte';

  const { page }: { page: ResourcePage } = $props();
  const { id, kind, agent } = $derived(page);
  let operations = $state<Operation[]>([]);
  // as they were when the form opened, so that the server applies only what was edited
  let original: Operation[] = [];
  let promotable = $state(false);
  const clone = () => ({ title: `Clone ${id}`, wish: { do: 'clone', resource: id, meta: promotable ? [['promotable', 'true']] : [] } });
  const leave = () => go('resources');
</script>

{#if agent}
  <Card title="Parameters">
    {#snippet tools()}<Values what="parameters" of="parameters" {id} set={page.parameters} described={route('agent', agent)} />{/snippet}
    <Pairs pairs={page.parameters} none="Uses the {page.template ? "template's values" : "agent's defaults"}." />
  </Card>
{:else}
  <Card title="Members">
    {#snippet tools()}{#if kind === 'group'}<Members label="Edit" {kind} existing={page} />{/if}{/snippet}
    <Names names={page.members} most={100} />
  </Card>
{/if}
<Card title="Meta attributes">
  {#snippet tools()}
    <Values what="meta attributes" of="meta" {id} set={page.meta} described={route('fields', 'resource')} usual={kind.endsWith('clone') ? ['promotable', ...CLONE_OPTIONS] : []} />
  {/snippet}
  {#if page.policy}<p>{page.policy}</p>{/if}
  <Pairs pairs={page.meta} none={page.policy ? '' : 'Uses the resource defaults.'} />
</Card>
{#if agent}
  <Card title="Operations">
    {#snippet tools()}
      <Form
        label="Edit"
        configures
        title="Edit the operations of {id}"
        prepare={() => {
          original = page.operations;
          operations = structuredClone(original);
        }}
        proposal={() => ({ title: `Change the operations of ${id}`, wish: { do: 'set-operations', resource: id, operations, original } })}
      >
        <Operations bind:operations />
      </Form>
    {/snippet}
    <Pairs
      pairs={page.operations.map((it) => [it.name, it.values.filter(([, value]) => !/^0s?$/.test(value)).map((pair) => pair.join(' ')).join(', ')])}
      none={page.template ? 'Inherited from the template.' : 'No monitor: a failure would not be detected.'}
    />
  </Card>
  <Card title="Utilization">
    {#snippet tools()}<Values what="utilization" of="utilization" {id} set={page.utilization} />{/snippet}
    <Pairs pairs={page.needs} none="None." />
    {#if page.needs.length}<p>Fits on {page.fits_on.length ? '' : 'no node.'}<Names names={page.fits_on} place="node" /></p>{/if}
  </Card>
{/if}
<Card title="Definition">
  {#each page.other_sets as text}<p class="notable">Also set: {text}</p>{/each}
  <Fold title="As text"><Data path={route('text', id)}>{#snippet children(text: string)}<pre>{text}</pre>{/snippet}</Data></Fold>
  <div class="bar">
    <Text label="Edit as text" {id} />
    {#if agent}<Act label="Copy" configures onclick={() => go('add', 'resource', id)} />{/if}
    {#if !page.inside.length && ['primitive', 'group'].includes(kind)}
      <Form label="Clone" configures title="Clone {id}" proposal={clone}>
        <label class="check"><input type="checkbox" bind:checked={promotable} /> Promotable</label>
      </Form>
    {/if}
    {#if !agent && kind !== 'bundle'}
      <Act label={kind === 'group' ? 'Ungroup' : 'Unclone'} configures title="{kind === 'group' ? 'Ungroup' : 'Unclone'} {id}" wish={{ do: 'remove', id }} done={leave} />
    {/if}
    <Act label="Delete" configures danger title="Delete {id}" wish={{ do: 'delete', resource: id }} done={leave} />
  </div>
</Card>
