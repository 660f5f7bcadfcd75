<script lang="ts">
  // The nodes on which a resource is active, the promoted ones first.
  import type { Node, Row } from '../lib/types';
  import { placesOf } from '../lib/words';
  import Names from './Names.svelte';

  const { row, nodes }: { row?: Row; nodes: Node[] } = $props();
  const promoted = $derived(placesOf(row, nodes, 'promoted'));
</script>

<Names names={promoted} place="node" most={3} suffix=" (promoted)" />
<Names names={placesOf(row, nodes).filter((it) => !promoted.includes(it))} place="node" most={3} />
