<script lang="ts">
  import type { ConfiguredObject } from '../lib/types';
  import Act from '../parts/Act.svelte';

  const { it }: { it: ConfiguredObject } = $props();
  const label = $derived(it.disabled ? 'Start' : 'Stop');
</script>

<Act {label} title="{label} {it.id}" wish={{ do: it.disabled ? 'enable' : 'disable', resource: it.id }} />
