<script lang="ts">
  import Members from '../forms/Members.svelte';
  import Text from '../forms/Text.svelte';
  import { linkTo } from '../lib/address.svelte';
  import { route } from '../lib/server';
  import type { Wizard } from '../lib/types';
  import Data from '../parts/Data.svelte';
</script>

{#snippet offer(href: string, title: string, about: string, command?: string)}
  <a class="card" {href}><b>{title}</b><small>{about}</small>{#if command}<small>Recommended instead: <code>{command}</code></small>{/if}</a>
{/snippet}

<div class="bar">
  <h1 class="grow">Add</h1>
  <Members label="New group" kind="group" />
  <Members label="New tag" kind="tag" />
  <Text label="Add as text" />
</div>
<div class="offers">
  {@render offer(linkTo('add', 'fencing'), 'Fence device', 'Lets the cluster power off a lost node. Set this up first.')}
  {@render offer(linkTo('add', 'resource'), 'Resource', 'From an installed agent or a template; alone, cloned or in a group.')}
  {@render offer(linkTo('add', 'template'), 'Template', 'Parameters and operations that several resources share.')}
  {@render offer(linkTo('constraints'), 'Constraint', 'Location, colocation, order or ticket.')}
</div>
<Data fixed path={route('wizards')}>
  {#snippet children(wizards: Wizard[])}
    {#each new Set(wizards.map((it) => it.category)) as category}
      <h2>{category}</h2>
      <div class="offers">
        {#each wizards.filter((it) => it.category === category) as it}{@render offer(linkTo('wizard', it.name), it.title, it.about.split(/(?<=\.) /)[0], it.better_command?.name)}{/each}
      </div>
    {/each}
  {/snippet}
</Data>
