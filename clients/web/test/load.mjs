// Loads a module of src/ that needs no browser: esbuild, which Vite brings along, turns it into JavaScript.
import { webcrypto } from 'node:crypto';
import { build } from 'esbuild';
import { fileURLToPath } from 'node:url';

globalThis.crypto ??= webcrypto; // Node 18 lacks it

export async function load(name) {
  const { outputFiles: [js] } = await build({
    entryPoints: [fileURLToPath(new URL(`../src/${name}`, import.meta.url))],
    bundle: true, write: false, format: 'esm', target: 'node18', sourcemap: 'inline',
  });
  return import(`data:text/javascript;base64,${Buffer.from(js.contents).toString('base64')}`);
}
