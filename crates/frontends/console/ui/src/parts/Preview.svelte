<script lang="ts">
  // The one dialog before every change: what it does to services, then the button that does it.
  import { untrack } from 'svelte';
  import { ask, route, type Refusal } from '../lib/server';
  import { refresh, setChangeSet, shared, type Asked } from '../lib/state.svelte';
  import type { Preview, Proposal } from '../lib/types';
  import { count } from '../lib/words';
  import Dialog from './Dialog.svelte';
  import Effects from './Effects.svelte';
  import Fold from './Fold.svelte';
  import Graph from './Graph.svelte';

  const props: { asked: Asked } = $props();
  // a change goes on after its dialog is closed
  const asked = untrack(() => props.asked);
  const wishes = asked.proposals.map((it) => it.wish);
  const fencing = wishes.find((it) => ['fence', 'test-fencing', 'confirm-fenced'].includes(it.do));
  const isImmediate = fencing || ['set-running', 'drain'].includes(wishes[0].do);
  /** The change set that the pages show. A further change builds on it, so it cannot be applied alone. */
  const pending = asked.kind === 'change set' || asked.plan || isImmediate ? [] : shared.pending;
  let preview = $state.raw<Preview | null>(null);
  let problem = $state('');
  /** How the preview differs from the one that was accepted too late. */
  let news = $state.raw<string[] | null>(null);
  let busy = $state(false);
  let typed = $state('');
  const isReady = $derived(preview && !preview.obstacle && !busy && !shared.trouble && (!fencing || typed === fencing.node));
  const sentences = (effects: Preview['effects']) => effects.services.map((it) => `${it.resource} ${it.text}`);

  async function plan() {
    try {
      preview = await ask<Preview>(`${route('preview', '', asked.plan)}&pending=${pending.length}`, [...pending, ...wishes]);
    } catch (error) {
      [preview, problem] = [null, (error as Error).message];
    }
  }
  void plan();

  async function apply() {
    const accepted = preview!;
    [busy, problem] = [true, ''];
    try {
      const { warning } = await ask<{ warning?: string }>('/data/apply', { wishes, promise: accepted.promise });
      if (asked.kind === 'change set') setChangeSet(shared.changeSet.filter((it) => !asked.proposals.includes(it)));
      finish(warning ?? (wishes[0].do === 'drain' ? 'started; the hosts are checked first' : 'accepted by the cluster'), Boolean(warning));
      void refresh();
    } catch (error) {
      const { status, message } = error as Refusal;
      if (shared.asked !== asked) shared.said = { text: `${asked.title}: ${message}`, failed: true };
      else if (status === 412) await planAgain(accepted);
      else problem = status ? message : `${message} Check in the history whether the change was made.`;
    }
    busy = false;
  }

  async function planAgain(old: Preview) {
    await plan();
    if (!preview) return;
    const [before, after, last] = [sentences(old.effects), sentences(preview.effects), preview.last_change];
    news = [
      ...(last && last.number !== old.last_change?.number ? last.differences.map((text) => `${last.user ?? last.program}: ${text}`) : []),
      ...after.filter((it) => !before.includes(it)).map((it) => `Now: ${it}`),
      ...before.filter((it) => !after.includes(it)).map((it) => `No longer: ${it}`),
    ];
  }

  function close() {
    if (shared.asked === asked) shared.asked = null;
  }

  function finish(outcome: string, failed = false) {
    shared.said = { text: `${asked.title}: ${outcome}.`, failed };
    if (shared.asked === asked) asked.done?.();
    close();
  }

  function collect() {
    setChangeSet([...shared.changeSet, ...asked.proposals.map((it) => ({ ...it, storable: preview?.has_secret === false }))]);
    finish('added to the change set');
  }

  function keepOnly(proposals: Proposal[]) {
    setChangeSet(proposals);
    shared.asked = proposals.length ? { ...asked, proposals } : null;
  }
</script>

<Dialog title="{asked.title}?" {close}>
  <!-- svelte-ignore a11y_autofocus -->
  <div tabindex="-1" autofocus>
    {#if asked.kind === 'change set'}
      <ol class="list">
        {#each asked.proposals as it, index}
          <li>
            <span class="grow">{index + 1}. {it.title}</span>
            <button aria-label="Remove change {index + 1}" onclick={() => keepOnly(asked.proposals.filter((other) => other !== it))}>Remove</button>
          </li>
        {/each}
      </ol>
    {/if}
    {#if pending.length}<p class="quiet">After the {count(pending.length, 'change')} in the change set:</p>{/if}
    {#if problem}<p class="callout bad" role="alert">{problem}</p>{/if}
    {#if news}
      <div class="callout notable" role="alert">
        <b>The cluster has changed since the preview. Nothing was applied; this is the new preview.</b>
        <ul>{#each news as text}<li>{text}</li>{/each}</ul>
      </div>
    {/if}
    {#if preview}
      {const { effects, later, notes, graph, differences, xml, commands, obstacle } = $derived(preview)}
      {#if obstacle && asked.kind !== 'simulation'}<p class="callout bad" role="alert">{obstacle}</p>{/if}
      <Effects {effects} />
      {#if later}<p><b>When this ends:</b> {sentences(later).join('; ') || 'nothing moves back'}.</p>{/if}
      {#each notes as note}<p class="notable">{note}</p>{/each}
      {#if !shared.cluster.rights.read_all}<p class="notable">Your permissions hide part of the cluster, so this may be incomplete.</p>{/if}
      {#if effects.steps.length}
        <Fold title="{count(effects.steps.length, 'step')} in order">
          <ol aria-label="Steps">{#each effects.steps as step}<li>{step}</li>{/each}</ol>
          {#if graph.length > 1}<Graph actions={graph} />{/if}
        </Fold>
      {/if}
      {#if differences.length || xml.length}
        <details open={!effects.steps.length || wishes.some((it) => ['delete', 'remove', 'undo'].includes(it.do))}>
          <summary>Configuration changes</summary>
          <ul>{#each differences as text}<li>{text}</li>{/each}</ul>
        </details>
      {/if}
      {#if xml.length}<Fold title="As XML"><pre>{#each xml as line}<span class="block {line[0] === '+' ? 'good' : 'bad'}">{line}</span>{/each}</pre></Fold>{/if}
      {#if commands.length}<Fold title="As a command"><pre>{commands.join('\n')}</pre></Fold>{/if}
    {:else if !problem}
      <div class="loading" aria-busy="true"></div>
    {/if}
  </div>
  {#if fencing && preview}
    <p class="callout bad">
      {#if fencing.do === 'confirm-fenced'}
        You confirm that {fencing.node} is powered off. If it is still running, its services will run twice and data may be destroyed.
      {:else}This fences {fencing.node} now, without stopping its resources first.{/if}
    </p>
    <label class="bar">Type the node's name <input bind:value={typed} autocomplete="off" autocapitalize="none" /></label>
  {/if}
  <div class="bar buttons">
    {#if asked.kind === 'simulation'}
      <span class="quiet">This is a simulation. Nothing is changed.</span>
    {:else}
      {#if !pending.length}<button class={['main', { danger: fencing }]} disabled={!isReady} onclick={apply}>{asked.title}</button>{/if}
      {#if busy}<span class="quiet">Waiting for the cluster. You can close this dialog.</span>
      {:else}
        {#if asked.kind === 'change set'}<button class="danger" onclick={() => keepOnly([])}>Discard all</button>
        {:else if !isImmediate}<button class={{ main: pending.length }} disabled={!preview && !problem} onclick={collect}>Add to change set</button>{/if}
        <button onclick={close}>Cancel</button>
      {/if}
    {/if}
  </div>
</Dialog>
