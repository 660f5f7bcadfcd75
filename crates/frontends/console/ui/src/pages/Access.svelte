<script lang="ts">
  // Three ready roles. Others are made with `pcs acl` or as text, and are shown here.
  import Choice from '../forms/Choice.svelte';
  import Form from '../forms/Form.svelte';
  import type { Settings } from '../lib/types';
  import Act from '../parts/Act.svelte';
  import Card from '../parts/Card.svelte';
  import Pairs from '../parts/Pairs.svelte';

  const { access }: { access: Settings['access'] } = $props();
  const roles = $derived(access.roles.map(([id]) => id));
  const next = $derived(access.enabled ? 'Disable' : 'Enable');
  const form = $state({ name: '', group: false, role: 'look' });
</script>

<Card title="Access control is {access.enabled ? 'enabled' : 'disabled'}">
  {#snippet tools()}
    <Act label={next} configures title="{next} access control" wish={{ do: 'set', of: 'options', values: [['enable-acl', String(!access.enabled)]] }} />
  {/snippet}
  {#if access.enabled}<p>Members of the group haclient may do only what their roles allow. The user hacluster may do everything.</p>
  {:else}<p class="callout notable">Every member of the group haclient may do everything. Give yourself the role "change" before you enable access control.</p>{/if}
  <Pairs pairs={access.roles} />
</Card>
<Card title="Users and groups">
  {#snippet tools()}
    <Form label="Assign a role" configures title="Assign a role" proposal={() => ({ title: `Give ${form.name} the role ${form.role}`, wish: { do: 'give-role', ...form } })}>
      <label>Name <input bind:value={form.name} required autocapitalize="none" /></label>
      <label class="check"><input type="checkbox" bind:checked={form.group} /> This is a group</label>
      <Choice label="Role" names={roles} bind:value={form.role} />
    </Form>
  {/snippet}
  <ul class="list">
    {#each access.holders as { name, group, roles: held }}
      <li>
        <span class="grow">{group ? 'Group ' : ''}<b>{name}</b>: {held.join(', ')}</span>
        {#if held.some((id) => roles.includes(id))}<Act label="Revoke" configures title="Revoke the role of {name}" wish={{ do: 'give-role', name, group }} />{/if}
      </li>
    {:else}<li class="quiet">No roles are assigned.</li>{/each}
  </ul>
</Card>
