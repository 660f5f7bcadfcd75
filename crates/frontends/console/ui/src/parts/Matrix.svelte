<script lang="ts">
  // Resources against nodes. Runs of empty cells are one cell, which keeps 500 rows on 32 nodes fast.
  import type { Snippet } from 'svelte';
  import { linkTo } from '../lib/address.svelte';
  import type { Mark, Node, Row } from '../lib/types';
  import { FAILOVER_TONES, MARKS, placesOf } from '../lib/words';
  import Places from './Places.svelte';
  import Scroll from './Scroll.svelte';

  // on a phone it is a list, with one action in place of the nodes
  const { rows, nodes, heading = 'Resource', action, parts }: { rows: Row[]; nodes: Node[]; heading?: string; action?: Snippet<[Row]>; parts?: Snippet<[Row]> } = $props();
  const phone = matchMedia('(max-width: 700px)');
  // the guest nodes of bundles have no rows of their own
  const columns = $derived(nodes.map((it, index) => ({ ...it, index })).filter((it) => !it.guest || rows.some((row) => row.marks[it.index])));
  const dense = $derived(columns.length > 8);
  const hasFailover = $derived(rows.some((row) => row.failover));
  let narrow = $state(phone.matches);

  function cells(row: Row) {
    const all: { mark?: Mark; text?: string; span: number }[] = [];
    columns.forEach((node, index) => {
      const [mark, last] = [row.marks[node.index], all.at(-1)];
      if (mark) all.push({ mark, text: `${row.id}, ${MARKS[mark]} on ${node.name}`, span: 1 });
      else if (last && !last.mark && node.tone === columns[index - 1].tone) last.span += 1;
      else all.push({ span: 1 });
    });
    return all;
  }
</script>

<svelte:window onresize={() => (narrow = phone.matches)} />
<Scroll label="Resources by node">
  <table class={['matrix', { dense }]}>
    {#if !narrow}<colgroup><col span={hasFailover ? 3 : 2} />{#each columns as node}<col class={node.tone} />{/each}</colgroup>{/if}
    <thead>
      <tr>
        <th>{heading}</th>
        <th>State</th>
        {#if hasFailover && !narrow}<th>Failover</th>{/if}
        {#each narrow ? [] : columns as node}
          <th class="node">
            <a href={linkTo('node', node.name)}>{node.name} <small class={node.tone}>{node.state}{node.dc ? ', DC' : ''}</small></a>
          </th>
        {/each}
      </tr>
    </thead>
    <tbody>
      {#each rows as row}
        <tr>
          <th scope="row" class={{ member: row.depth }}>
            <a href={linkTo('resource', row.id)}>{row.name ?? row.id}</a>
            {#if row.kind !== 'primitive'}<small>{row.kind}</small>{/if}
            {@render parts?.(row)}
          </th>
          <td>
            <span class="pill {row.tone}">{row.state}</span>
            {#if narrow}<Places {row} {nodes} />
            {:else if dense && placesOf(row, nodes).length === 1}<small>{placesOf(row, nodes)[0]}</small>{/if}
            {#if row.addresses}<small class={{ block: dense || narrow }}>{row.addresses.join(', ')}</small>{/if}
            {#if row.note}<small class={{ block: dense || row.addresses }}>{row.note}</small>{/if}
            {#if narrow && row.failover}<small class="block {FAILOVER_TONES[row.failover[0]]}">failover {row.failover[0]}</small>{/if}
          </td>
          {#if hasFailover && !narrow}
            <td class="failover">
              {#if row.failover}
                <span class="pill {FAILOVER_TONES[row.failover[0]]}" title={row.failover[1]}>{row.failover[0]}</span>
                {#if row.failover[0] === 'blocked' && !dense && !row.depth}<small>{row.failover[1]}</small>{/if}
              {/if}
            </td>
          {/if}
          {#if narrow && action}<td>{@render action(row)}</td>{/if}
          {#each narrow ? [] : cells(row) as cell}
            <td class="cell" colspan={cell.span}>{#if cell.mark}<i class="mark {cell.mark}" role="img" title={cell.text}></i>{/if}</td>
          {/each}
        </tr>
      {/each}
    </tbody>
  </table>
</Scroll>
