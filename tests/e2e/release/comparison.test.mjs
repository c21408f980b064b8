// Sends the same requests and commands to the newest release and to this build, on the same data.
// The test is in comparison/. Node 18 can't run its TypeScript, so this file compiles it.
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { top } from '../lib/cluster.mjs';

const esbuild = createRequire(join(top, 'clients/web/'))('esbuild');
const outfile = join(top, 'build/comparison.mjs');
const leaveInPlace = ({ resolveDir, path }) => ({
  path: resolve(resolveDir, path),
  external: true,
});
await esbuild.build({
  entryPoints: [join(top, 'tests/e2e/release/comparison/main.mts')],
  outfile,
  bundle: true,
  format: 'esm',
  platform: 'node',
  plugins: [
    { name: 'libraries', setup: (build) => build.onResolve({ filter: /\.mjs$/ }, leaveInPlace) },
  ],
});
await import(outfile);
