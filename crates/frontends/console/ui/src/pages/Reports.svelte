<script lang="ts">
  // The logs, CIBs and transitions in an archive of crm_report: a new one, or one that the user uploads.
  import Choice from '../forms/Choice.svelte';
  import { parameter } from '../lib/address.svelte';
  import { period } from '../lib/period';
  import { ask, download, route, send } from '../lib/server';
  import { shared } from '../lib/state.svelte';
  import Card from '../parts/Card.svelte';
  import Data from '../parts/Data.svelte';
  import Replay from '../parts/Replay.svelte';

  const MAX_MIB = 48;
  const [chosen, filter, resource] = ['file', 'filter', 'resource'].map(parameter);
  let busy = $state('');
  let problem = $state('');
  let page = $state(0);
  const isCib = (file: string) => /\/(cib\.xml|pe-\w+-\d+(\.bz2)?)$/.test(file);
  const shown = (files: string[]) => files.find((it) => it === chosen.value) ?? files.find((it) => it.endsWith('.log')) ?? files[0];

  async function attempt(what: string, work: () => Promise<unknown>) {
    [busy, problem, page] = [what, '', 0];
    await work().catch((error: Error) => (problem = error.message));
    busy = '';
  }

  function create() {
    const to = Number(period().get('to') ?? shared.now + 2000);
    return ask(route('report/open'), { from: Number(period().get('from') ?? to - 3_600_000), to });
  }

  async function upload([file]: FileList) {
    if (!file) return;
    if (file.size > MAX_MIB << 20) throw new Error(`The file is larger than ${MAX_MIB} MiB. Use "crm history" to read it.`);
    const reader = new FileReader();
    await new Promise((onloadend) => Object.assign(reader, { onloadend }).readAsDataURL(file));
    await ask(route('report/open'), { archive: String(reader.result).split(',')[1] ?? '' });
  }

  const save = async () => download('report.tar.gz', await (await send(route('report/archive'))).blob());
</script>

<Card title="Report">
  <p class="quiet">A report has the logs, events, configuration and transitions of all nodes, with secrets masked. Without a period it covers the last hour.</p>
  <div class="bar">
    <button class="main" disabled={Boolean(busy)} onclick={() => attempt('Collecting from all nodes', create)}>Create a report</button>
    <label class="grow">or open one <input type="file" disabled={Boolean(busy)} onchange={({ currentTarget }) => attempt('Uploading', () => upload(currentTarget.files!))} /></label>
  </div>
  {#if busy}<p aria-busy="true"><progress aria-label={busy}></progress> {busy}…</p>{/if}
  {#if problem}<p class="callout bad sentence" role="alert">{problem}</p>{/if}
</Card>
{#if !busy}
  <Data fixed path={route('report')}>
    {#snippet children({ summary, files }: { summary: string; files: string[] })}
      {const file = $derived(shown(files))}
      {#if file}
        <Card title="Contents">
          {#snippet tools()}
            <Choice label="File" names={files} bind:value={() => file, (name) => ([chosen.value, resource.value, page] = [name, '', 0])} />
            {#if !isCib(file)}<input type="search" aria-label="Filter" placeholder="Filter lines" bind:value={filter.value} oninput={() => (page = 0)} />{/if}
            <button onclick={() => attempt('Downloading', save)}>Download the report</button>
          {/snippet}
          {#each summary.split('\n') as line, index (index)}<small class="block">{line}</small>{/each}
          {#if isCib(file)}<p class="quiet">Secrets are masked, so resources that have one may appear to need a restart.</p>
          {:else}
            <Data fixed path="{route('report/file', file)}&page={page}&filter={encodeURIComponent(filter.value)}">
              {#snippet children({ text, earlier }: { text: string; earlier: number })}
                {#if earlier}<button onclick={() => page++}>Earlier lines ({earlier})</button>{/if}
                <pre>{text || 'No matching lines.'}</pre>
                {#if page}<button onclick={() => page--}>Later lines</button>{/if}
              {/snippet}
            </Data>
          {/if}
        </Card>
        {#if isCib(file)}{#key file}<Replay {file} />{/key}{/if}
      {/if}
    {/snippet}
  </Data>
{/if}
