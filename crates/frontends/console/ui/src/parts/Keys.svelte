<script lang="ts">
  // The keyboard, and the button for those who search without one.
  import { go } from '../lib/address.svelte';
  import Dialog from './Dialog.svelte';
  import Find from './Find.svelte';
  import Pairs from './Pairs.svelte';

  const { places }: { places: string[] } = $props();
  let open = $state('');
  let previous = '';

  function typed(event: KeyboardEvent) {
    const { key } = event;
    const isTyping = (event.target as HTMLElement).matches('input, select, textarea') || document.querySelector('dialog');
    if (event.ctrlKey || event.metaKey || event.altKey || isTyping) return;
    const place = previous === 'g' && places.find((name) => name[0].toLowerCase() === key);
    previous = key;
    if (place) go(place.toLowerCase());
    else if (key === '/' || key === '?') open = key;
    else if (key === 'j' || key === 'k') step(key === 'j' ? 1 : -1);
    else if (key === '<' || key === '>') document.querySelector<HTMLElement>(`a[rel=${key === '<' ? 'prev' : 'next'}]`)?.click();
    else return;
    event.preventDefault();
  }

  function step(by: number) {
    const rows = [...document.querySelectorAll<HTMLElement>('main tbody th a')];
    rows[Math.max(rows.indexOf(document.activeElement as HTMLElement) + by, 0)]?.focus();
  }
</script>

<svelte:window onkeydown={typed} />
<button onclick={() => (open = '/')}>Find <kbd>/</kbd></button>
{#if open === '/'}
  <Find close={() => (open = '')} />
{:else if open}
  <Dialog title="Keyboard shortcuts" close={() => (open = '')}>
    <Pairs
      pairs={[
        ['/', 'Find anything by name'],
        ...places.map((name): [string, string] => [`g ${name[0].toLowerCase()}`, name]),
        ['j k', 'Next and previous row; Enter opens it'],
        ['< >', 'Older and newer version or transition'],
        ['Esc', 'Close a dialog'],
      ]}
    />
  </Dialog>
{/if}
