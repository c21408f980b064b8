// The test is in main.mts. Node 18 can't run its TypeScript, so this file compiles it.
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { top } from '../../lib/cluster.mjs';

/** Adds the comparison with the release of this data format. A test file calls it once. */
export async function testComparisonWith(format) {
  const esbuild = createRequire(join(top, 'clients/web/'))('esbuild');
  const outfile = join(top, `build/comparison-v${format}.mjs`);
  const leaveInPlace = ({ resolveDir, path }) => ({
    path: resolve(resolveDir, path),
    external: true,
  });
  await esbuild.build({
    entryPoints: [join(top, 'tests/e2e/release/comparison/main.mts')],
    outfile,
    bundle: true,
    define: { COMPARED_FORMAT: String(format) },
    format: 'esm',
    platform: 'node',
    plugins: [
      { name: 'libraries', setup: (build) => build.onResolve({ filter: /\.mjs$/ }, leaveInPlace) },
    ],
  });
  await import(outfile);
}
