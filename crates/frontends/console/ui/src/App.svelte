<script lang="ts">
  import { address, linkTo } from './lib/address.svelte';
  import { signOut } from './lib/server';
  import { begin, setChangeSet, shared } from './lib/state.svelte';
  import Add from './pages/Add.svelte';
  import Constraints from './pages/Constraints.svelte';
  import History from './pages/History.svelte';
  import NewResource from './pages/NewResource.svelte';
  import Node from './pages/Node.svelte';
  import Nodes from './pages/Nodes.svelte';
  import Overview from './pages/Overview.svelte';
  import Resource from './pages/Resource.svelte';
  import Resources from './pages/Resources.svelte';
  import Settings from './pages/Settings.svelte';
  import Wizard from './pages/Wizard.svelte';
  import Banners from './parts/Banners.svelte';
  import Foot from './parts/Foot.svelte';
  import Keys from './parts/Keys.svelte';
  import Preview from './parts/Preview.svelte';
  import SignIn from './parts/SignIn.svelte';

  const cluster = $derived(shared.overview);
  const places = $derived(['Overview', 'Resources', 'Nodes', 'Constraints', ...(cluster?.has_history ? ['History'] : []), 'Settings']);
  const [place, id = '', part = ''] = $derived(address.place);
  const here = $derived({ '': 'overview', resource: 'resources', node: 'nodes' }[place] ?? place);
  let main: HTMLElement;

  void begin();

  async function leave() {
    await signOut();
    setChangeSet([]);
    // nothing of the cluster stays on the screen
    location.reload();
  }

  function arrive() {
    main.focus({ preventScroll: true });
    scrollTo(0, 0);
  }

  function review() {
    shared.asked = { title: 'Apply the change set', proposals: shared.changeSet, kind: 'change set' };
  }
</script>

<svelte:window onhashchange={arrive} onbeforeunload={(event) => shared.changeSet.length && event.preventDefault()} />
<svelte:head><title>{cluster?.tone === 'bad' ? '! ' : ''}{id || here} · {cluster?.cluster ?? 'Systole'}</title></svelte:head>

<header>
  <a class="brand" href="#/"><img src="/icon.svg" alt="" width="26" height="26" />{cluster?.cluster ?? 'Systole'}</a>
  {#if cluster}
    <nav aria-label="Main">
      {#each places as name (name)}
        <a href={linkTo(name.toLowerCase())} aria-current={here === name.toLowerCase() ? 'page' : undefined}>{name}</a>
      {/each}
    </nav>
    <div class="tools">
      <Keys {places} />
      {#if shared.changeSet.length}<button onclick={review}>Change set <b>{shared.changeSet.length}</b></button>{/if}
      {#if cluster.rights.write_all}<a class="button" href="#/add">Add</a>{/if}
      {#if !cluster.rights.write_some}<span>{cluster.label ? `${cluster.label}, ` : ''}read-only</span>{/if}
      {#if cluster.user}<button onclick={leave}>Sign out {cluster.user}</button>{/if}
    </div>
  {/if}
</header>
<Banners />
<main bind:this={main} tabindex="-1" class={{ stale: shared.trouble || shared.door, simulated: shared.pending.length && place !== 'history' }}>
  {#if cluster}
    {#key address.place.join('/')}
      {#if place === 'resources'}<Resources />
      {:else if place === 'resource'}<Resource {id} />
      {:else if place === 'nodes'}<Nodes />
      {:else if place === 'node'}<Node name={id} />
      {:else if place === 'constraints'}<Constraints around={id} />
      {:else if place === 'history'}<History tab={id || 'incidents'} item={Number(part)} />
      {:else if place === 'settings'}<Settings tab={id || 'options'} />
      {:else if place === 'add' && id}<NewResource kind={id} copyOf={part} />
      {:else if place === 'add'}<Add />
      {:else if place === 'wizard'}<Wizard name={id} />
      {:else}<Overview />{/if}
    {/key}
  {:else if !shared.door && !shared.trouble}
    <div class="loading" aria-busy="true"></div>
  {/if}
</main>
<Foot />
{#if shared.asked}{#key shared.asked}<Preview asked={shared.asked} />{/key}{/if}
{#if shared.door}<SignIn />{/if}
