// Svelte compiles TypeScript by itself, so it needs no preprocessor.
export default {};
