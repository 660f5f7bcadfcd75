<script lang="ts">
  // One of some names. With `none` the choice may be left open.
  let { label, names, none, value = $bindable() }: { label: string; names: string[]; none?: string; value: string } = $props();
  const id = $props.id();
</script>

<div class="choice">
  <label for={id}>{label}</label>
  <select {id} bind:value required={!none}>
    <option value="">{none ?? 'choose'}</option>
    {#each names as name}<option>{name}</option>{/each}
  </select>
</div>
