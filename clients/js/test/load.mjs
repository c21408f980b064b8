// Turns modules of src/ into JavaScript, with the web app's esbuild.
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';

const esbuild = createRequire(new URL('../../web/', import.meta.url))('esbuild');

export async function bundle(name, options = {}) {
  const { outputFiles } = await esbuild.build({
    entryPoints: [fileURLToPath(new URL(`../src/${name}`, import.meta.url))],
    bundle: true,
    write: false,
    format: 'esm',
    target: 'es2020',
    ...options,
  });
  return outputFiles[0].text;
}

export async function load(name) {
  const code = await bundle(name);
  return import(`data:text/javascript;base64,${Buffer.from(code).toString('base64')}`);
}
