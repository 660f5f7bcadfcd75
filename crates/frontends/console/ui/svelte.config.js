// No imports: svelte-check reads this file on Node.js 18, where Vite does not load. Svelte compiles TypeScript by itself.
export default {};
