// Adds the client library (clients/js) to the built page, so that every site serves the one that
// matches it: sdk/weir.js is a single ES module, and sdk/weir-client.tgz the npm archive.
import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import type { Plugin } from 'vite';

function npm(folder: string, ...words: string[]): void {
  execFileSync('npm', [...words, '--loglevel=error'], { cwd: folder, encoding: 'utf8' });
}

function versionOf(top: string): string {
  const project = readFileSync(join(top, 'CMakeLists.txt'), 'utf8');
  const version = /^project\(weir VERSION ([\d.]+) /m.exec(project)?.[1];
  if (!version) throw new Error('CMakeLists.txt names no version of the project');
  return version;
}

function bundleOf(sources: string, version: string): Uint8Array {
  const { outputFiles } = buildSync({
    absWorkingDir: sources,
    entryPoints: ['src/index.ts'],
    bundle: true,
    format: 'esm',
    target: 'es2020',
    banner: { js: `// weir-client ${version}, under the Apache License, version 2.0` },
    write: false,
  });
  return outputFiles[0].contents;
}

function archiveOf(top: string, sources: string, version: string): Uint8Array {
  const folder = mkdtempSync(join(tmpdir(), 'weir-client-'));
  try {
    rmSync(join(sources, 'dist'), { recursive: true, force: true });
    npm(sources, 'run', '--silent', 'build');
    cpSync(join(sources, 'dist'), join(folder, 'dist'), { recursive: true });
    cpSync(join(sources, 'README.md'), join(folder, 'README.md'));
    cpSync(join(top, 'LICENSE'), join(folder, 'LICENSE'));
    const manifest = JSON.parse(readFileSync(join(sources, 'package.json'), 'utf8'));
    delete manifest.scripts; // they need the checkout
    writeFileSync(join(folder, 'package.json'), JSON.stringify({ ...manifest, version }, null, 2));
    npm(folder, 'pack', '--cache', join(folder, 'cache'), '--no-update-notifier');
    return readFileSync(join(folder, `weir-client-${version}.tgz`));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** `top` is the checkout's top folder. */
export function library(top: string): Plugin {
  const sources = join(top, 'clients/js');
  return {
    name: 'library',
    apply: 'build',
    generateBundle() {
      const version = versionOf(top);
      const files = {
        'sdk/weir.js': bundleOf(sources, version),
        'sdk/weir-client.tgz': archiveOf(top, sources, version),
      };
      for (const [fileName, source] of Object.entries(files))
        this.emitFile({ type: 'asset', fileName, source });
    },
  };
}
