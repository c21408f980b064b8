import { fileURLToPath } from 'node:url';
import { defineConfig } from 'vite';
import { manualChunks } from './tools/chunks';
import { csv } from './tools/csv';
import { emoji } from './tools/emoji';
import { library } from './tools/library/plugin';
import { texts } from './tools/texts/plugin.mjs';
import { zip } from './tools/zip';

// `npm run dev` shows the page against a running node: WEIR_NODE=http://127.0.0.1:8081.
const node = process.env.WEIR_NODE ?? 'http://127.0.0.1:8081';

// Size checks find the player by its name, which a small chunk that is joined to it would replace.
function chunkFileNames({ moduleIds }: { moduleIds: string[] }) {
  const isPlayer = moduleIds.some((id) => id.includes('/node_modules/hls.js/'));
  return `assets/${isPlayer ? 'stage' : '[name]'}-[hash].js`;
}

export default defineConfig({
  plugins: [emoji, texts, zip, csv, library(fileURLToPath(new URL('../..', import.meta.url)))],
  resolve: { alias: { 'weir-client': fileURLToPath(new URL('../js/src', import.meta.url)) } },
  build: {
    target: ['es2022', 'safari15.4'],
    cssTarget: 'es2020',
    chunkSizeWarningLimit: 700,
    modulePreload: { polyfill: false },
    rollupOptions: { output: { experimentalMinChunkSize: 400, chunkFileNames, manualChunks } },
  },
  // These calls are shorter than those of the automatic runtime.
  esbuild: {
    jsx: 'transform',
    jsxFactory: 'jsxElement',
    jsxFragment: 'JsxFragment',
    jsxInject: "import { createElement as jsxElement, Fragment as JsxFragment } from 'preact'",
  },
  server: {
    proxy: { '/api': node, '/hls': node, '/chat': { target: node, ws: true } },
  },
});
