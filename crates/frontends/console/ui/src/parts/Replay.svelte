<script lang="ts">
  // A saved scheduler input: the state, the scores and the graph at that time.
  import Choice from '../forms/Choice.svelte';
  import WhatIf from '../forms/WhatIf.svelte';
  import { parameter } from '../lib/address.svelte';
  import { ask, download, route } from '../lib/server';
  import type { Replay, ResourcePage } from '../lib/types';
  import Card from './Card.svelte';
  import Data from './Data.svelte';
  import Fold from './Fold.svelte';
  import Graph from './Graph.svelte';
  import Matrix from './Matrix.svelte';
  import Why from './Why.svelte';

  const { file }: { file: string } = $props();
  const resource = parameter('resource');
  const isSame = (it: Replay) => String([...it.steps].sort()) === String([...it.today].sort());
  const save = async (file: string) => download(file.replace('.bz2', '.xml'), await ask<string>(route('cib', '', file)));
</script>

{#snippet steps(all: string[])}<ol>{#each all as step, index (index)}<li>{step}</li>{:else}<li>Nothing starts or stops.</li>{/each}</ol>{/snippet}

{#snippet moment(replay: Replay)}
  {const ids = $derived(replay.rows.map((row) => row.id))}
  {const id = $derived(resource.value || (ids.find((id) => replay.affected.includes(id)) ?? ids[0]))}
  <div class="columns">
    <div>
      <Card title="Scores">
        {#snippet tools()}<Choice label="Resource" names={ids} bind:value={() => id, (id) => (resource.value = id)} />{/snippet}
        <Data fixed path={route('resource', id, file)}>
          {#snippet children(page: ResourcePage)}<Why why={page.why} past /><h3>What if</h3><WhatIf {page} plan={file} />{/snippet}
        </Data>
      </Card>
      <Card title="With the current configuration">
        {#if isSame(replay)}<p class="callout good">The current configuration leads to the same steps.</p>
        {:else}<p class="callout notable">The current configuration leads to different steps:</p>{@render steps(replay.today)}{/if}
        {#if replay.differences.length}<Fold title="Changed since"><ul>{#each replay.differences as text, index (index)}<li>{text}</li>{/each}</ul></Fold>{/if}
        <Fold title="Configuration at that time">
          <Data fixed path={route('text', '', file)}>{#snippet children(text: string)}<pre>{text}</pre>{/snippet}</Data>
        </Fold>
      </Card>
    </div>
    <div>
      <Card title="Steps">
        {#snippet tools()}<button title="without secrets" onclick={() => save(file)}>Download the input</button>{/snippet}
        {#if replay.graph.length}<Graph actions={replay.graph} />{/if}
        <details open={!replay.graph.length}><summary>As a list</summary>{@render steps(replay.steps)}</details>
      </Card>
    </div>
  </div>
  <Card title="State before the transition"><Matrix rows={replay.rows} nodes={replay.nodes} /></Card>
{/snippet}

<Data fixed path={route('replay', '', file)} children={moment} />
