import { svelte } from '@sveltejs/vite-plugin-svelte';
import { defineConfig } from 'vite';

// Fixed names: the files are a part of the program, which tells browsers by a tag when they have changed.
export default defineConfig({
  plugins: [svelte()],
  base: '/',
  build: {
    outDir: '../assets',
    emptyOutDir: true,
    modulePreload: false,
    // the first browsers with light-dark(), which is not to be rewritten
    cssTarget: ['chrome123', 'firefox128', 'safari17.5'],
    cssCodeSplit: false,
    rolldownOptions: {
      output: {
        entryFileNames: 'console.js',
        assetFileNames: 'console[extname]',
        codeSplitting: false,
      },
    },
  },
});
