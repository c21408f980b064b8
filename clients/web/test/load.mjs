// Loads a module of src/ that needs no browser: esbuild turns it into JavaScript.
import { createHash, webcrypto } from 'node:crypto';
import { build } from 'esbuild';
import { fileURLToPath } from 'node:url';
import { INDEX, moduleCode } from '../tools/texts/plugin.mjs';

globalThis.crypto ??= webcrypto; // Node 18 lacks it

// Pauses and the choice of servers are random. Each run of a test gets the same numbers.
let draws = 0;
Math.random = () => createHash('sha256').update(String(draws++)).digest().readUInt32BE() / 2 ** 32;

function textsIn(language) {
  return {
    name: 'texts',
    setup(bundler) {
      bundler.onResolve({ filter: new RegExp(`^${INDEX}`) }, ({ path }) => ({
        path,
        namespace: 'texts',
      }));
      bundler.onLoad({ filter: /./, namespace: 'texts' }, ({ path }) => ({
        contents: moduleCode(path, [language]),
      }));
    },
  };
}

/** Several names share their state. */
export async function load(names, language = 'en') {
  const exports = [names]
    .flat()
    .map((name) => `export * from './${name}';`)
    .join(' ');
  const {
    outputFiles: [js],
  } = await build({
    stdin: {
      contents: `${exports} import { loadTexts } from './text'; await loadTexts('${language}');`,
      resolveDir: fileURLToPath(new URL('../src', import.meta.url)),
    },
    plugins: [textsIn(language)],
    bundle: true,
    write: false,
    format: 'esm',
    target: 'node18',
    sourcemap: 'inline',
  });
  return import(`data:text/javascript;base64,${Buffer.from(js.contents).toString('base64')}`);
}
