<script lang="ts">
  // A resource, template or fence device. The form is made from the agent's metadata.
  import { onMount } from 'svelte';
  import Choice from '../forms/Choice.svelte';
  import Field from '../forms/Field.svelte';
  import Fields, { changed } from '../forms/Fields.svelte';
  import Operations from '../forms/Operations.svelte';
  import { go } from '../lib/address.svelte';
  import { CLONE_OPTIONS } from '../lib/definition';
  import { ask, route } from '../lib/server';
  import { nodeNames, propose, read, resourceNames, shared } from '../lib/state.svelte';
  import type { AgentForm, Operation, Pair, ResourcePage } from '../lib/types';
  import { ID, MASKED } from '../lib/words';
  import Card from '../parts/Card.svelte';

  const { kind, copyOf }: { kind: string; copyOf: string } = $props();
  const SHAPES = { single: 'Single instance', clone: 'Clone', promotable: 'Promotable clone', member: 'Group member' };
  const objects = $derived(shared.cluster.objects);
  let agents = $state.raw<string[]>([]);
  let described = $state.raw<AgentForm | null>(null);
  let problem = $state('');
  let edits = $state<Record<string, string>>({});
  let options = $state.raw<AgentForm['fields']>([]);
  let meta = $state<Record<string, string>>({});
  let cloneMeta = $state<Record<string, string>>({});
  let plugs = $state<Record<string, string>>({});
  const form = $state({ id: '', agent: '', shape: 'single', group: '', after: '', description: '', disabled: false, operations: [] as Operation[] });
  const template = $derived(objects.find((it) => `@${it.id}` === form.agent));
  // a template may leave required parameters to its resources, and the other way round
  const fields = $derived(described?.fields.map((it) => ({ ...it, required: it.required && !template && kind !== 'template' })) ?? []);
  const isOfClone = (name: string) => /^(clone-|promot)/.test(name) || CLONE_OPTIONS.includes(name);
  const cloneFields = $derived(options.filter(({ name }) => CLONE_OPTIONS.includes(name) && (form.shape === 'promotable' || !name.startsWith('promoted'))));
  let asked = '';

  onMount(() => void begin().catch((error: Error) => (problem = error.message)));

  async function begin() {
    options = (await ask<AgentForm>(route('fields', 'resource'))).fields;
    if (copyOf) await copy(await read<ResourcePage>(route('resource', copyOf)));
    const templates = objects.filter((it) => it.kind === 'template' && kind === 'resource').map((it) => `@${it.id}`);
    agents = [...templates, ...(await ask<string[]>(route('agents'))).filter((it) => it.startsWith('stonith:') === (kind === 'fencing'))];
  }

  async function copy(page: ResourcePage) {
    const known = (pairs: Pair[]) => pairs.filter(([, value]) => value !== MASKED);
    form.agent = page.template ? `@${page.template}` : page.agent!;
    await describe();
    Object.assign(form, { id: `${page.id}-copy`, description: page.description, disabled: page.disabled, operations: page.operations });
    meta = Object.fromEntries(known(page.meta).filter(([name]) => name !== 'target-role'));
    edits = Object.fromEntries(known(page.parameters));
    described &&= { ...described, fields: described.fields.map((it) => ({ ...it, advanced: it.advanced && !new Map(page.parameters).has(it.name) })) };
  }

  async function describe() {
    const meant = agents.filter((it) => it.endsWith(`:${form.agent}`));
    if (meant.length === 1) form.agent = meant[0];
    if (asked === form.agent) return;
    const agent = (asked = form.agent);
    [described, problem, edits] = [null, '', {}];
    try {
      const answer = await ask<AgentForm>(route('agent', template?.agent ?? agent));
      if (agent === asked) [described, form.operations] = [answer, template ? [] : answer.operations];
    } catch (error) {
      if (agent === asked) [problem, asked] = [(error as Error).message, ''];
    }
  }

  function submit(event: SubmitEvent) {
    event.preventDefault();
    const map = changed(plugs).map((pair) => pair.join(':')).join(';');
    const parameters = changed(map ? { ...edits, pcmk_host_map: map } : edits);
    const isMember = form.shape === 'member';
    const shape = kind === 'template' ? kind : isMember ? 'single' : form.shape;
    const wish = { do: 'add', ...$state.snapshot(form), parameters, meta: changed(meta), clone_meta: changed(cloneMeta), shape, group: isMember ? form.group : null, after: form.after || null };
    propose({ title: `Add ${form.id}`, wish }, () => go(kind === 'template' ? 'resources' : ''));
  }
</script>

<div>
  <small class="crumbs"><a href="#/add">Add</a></small>
  <h1>{copyOf ? `Copy of ${copyOf}` : kind === 'fencing' ? 'New fence device' : kind === 'template' ? 'New template' : 'New resource'}</h1>
  {#if copyOf}<p class="quiet">Secrets, utilization and constraints are not copied.</p>{/if}
</div>
<form class="stack" onsubmit={submit}>
  <div class="card">
    <div class="field">
      <label for="agent" class="required">Agent</label>
      <input
        id="agent"
        list="agents"
        required
        autocomplete="off"
        placeholder="e.g. {kind === 'fencing' ? 'fence_ipmilan' : 'IPaddr2'}"
        bind:value={form.agent}
        oninput={(event) => agents.includes((form.agent = event.currentTarget.value)) && describe()}
        onchange={describe}
      />
      <div class="help">
        {#if described}<details><summary>{described.short || 'Description'}</summary>{described.long}</details>{/if}
        These are the agents installed on {shared.cluster.node}. Install yours on every node.
      </div>
    </div>
    <datalist id="agents">{#each agents as name}<option value={name}></option>{/each}</datalist>
    <Field field={{ name: 'Name', kind: 'id', required: true, short: 'Letters, digits, _ . and -' }} bind:value={form.id} />
    <Field field={{ name: 'Description' }} bind:value={form.description} />
    {#if kind !== 'template'}<label class="check"><input type="checkbox" bind:checked={form.disabled} /> Create stopped</label>{/if}
    {#if problem}<p class="callout bad" role="alert">{problem}</p>{/if}
  </div>
  {#if described}
    {#if fields.length}<Card title="Parameters"><Fields {fields} bind:edits /></Card>{/if}
    {#if kind === 'fencing'}
      <Card title="Nodes to fence">
        <p class="quiet">Enter each node's plug or virtual machine name. If the device has no plugs, enter the node's name. Afterwards, test fencing on each node's page.</p>
        <Fields fields={nodeNames().map((name) => ({ name }))} bind:edits={plugs} />
      </Card>
    {:else if kind !== 'template'}
      <Card title="Placement">
        <div class="stack">
          <div class="bar">
            {#each Object.entries(SHAPES) as [value, words]}
              <label class="check spaced"><input type="radio" name="shape" {value} bind:group={form.shape} onchange={() => (form.after = '')} /> {words}</label>
            {/each}
          </div>
          {#if form.shape === 'member'}
            <label>Group, existing or new <input list="groups" bind:value={form.group} required pattern={ID} /></label>
            <datalist id="groups">{#each objects.filter((it) => it.kind === 'group') as it}<option value={it.id}></option>{/each}</datalist>
            <Choice label="After" none="the last member" names={objects.find((it) => it.id === form.group)?.members ?? []} bind:value={form.after} />
          {:else if form.shape === 'single'}
            <Choice label="Colocate with and start after" none="no other resource" names={resourceNames((it) => !it.inside.length)} bind:value={form.after} />
          {:else}<Fields fields={cloneFields.map((it) => ({ ...it, advanced: false }))} bind:edits={cloneMeta} />{/if}
        </div>
      </Card>
    {/if}
    <Card title="Meta attributes"><Fields fields={options.filter((it) => !isOfClone(it.name))} bind:edits={meta} /></Card>
    <Card title="Operations"><Operations bind:operations={form.operations} /></Card>
    <div><button class="main">Preview</button></div>
  {/if}
</form>
