<script lang="ts">
  // Over the page that was open: what was typed there stays.
  import { signIn } from '../lib/server';
  import { refresh, shared } from '../lib/state.svelte';
  import Dialog from './Dialog.svelte';

  let user = $state(shared.overview?.user ?? '');
  let password = $state('');
  let problem = $state('');
  let busy = $state(false);

  async function enter(event: SubmitEvent) {
    event.preventDefault();
    [busy, problem] = [true, ''];
    try {
      await signIn(user, password);
      await refresh();
    } catch (error) {
      problem = (error as Error).message;
    }
    [busy, password] = [false, ''];
  }
</script>

<Dialog title="Systole on {shared.door}">
  <p class="quiet">{shared.overview ? 'Your session has ended. Sign in again to continue with your edits.' : 'For members of the group haclient.'}</p>
  <form class="stack" onsubmit={enter}>
    <label>User <input bind:value={user} required autocomplete="username" autocapitalize="none" /></label>
    <label>Password <input type="password" bind:value={password} required autocomplete="current-password" /></label>
    {#if problem}<p class="callout bad sentence" role="alert">{problem}</p>{/if}
    <button class="main" disabled={busy}>Sign in</button>
  </form>
</Dialog>
