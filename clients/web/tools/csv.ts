// Leaves out what the import never runs: Papa Parse's writer, downloads, streams and web workers.
// They are properties of one object, so Rollup would keep them.
import { readFileSync } from 'node:fs';
import type { Plugin } from 'vite';

const UNUSED = [
  'JsonToCsv',
  'NetworkStreamer',
  'FileStreamer',
  'ReadableStreamStreamer',
  'DuplexStreamStreamer',
  'getWorkerBlob',
  'newWorker',
  'workerThreadReceivedMessage',
];
/** In its source, each of them ends at the next brace that has one tab before it. */
const DEFINITIONS = new RegExp(`^\\tfunction (${UNUSED.join('|')})\\(.*?^\\t}`, 'gms');

export const csv: Plugin = {
  name: 'csv',
  apply: 'build',
  enforce: 'pre',
  load(id) {
    if (id.startsWith('\0') || !id.endsWith('/papaparse.min.js')) return null;
    const source = readFileSync(id.replace(/\.min\.js$/, '.js'), 'utf8');
    return source.replace(DEFINITIONS, 'function $1() {}');
  },
};
