// Leaves out what the import never runs: zip.js's decryption and its web workers. They have 6 KB
// with gzip, and its options choose them only at run time, so Rollup would keep them.
import type { Plugin } from 'vite';

const UNUSED = /\/@zip\.js\/.*\/(aes-crypto-stream|zip-crypto-stream|codec-worker-web)\.js$/;

export const zip: Plugin = {
  name: 'zip',
  apply: 'build',
  enforce: 'pre',
  load: (id) =>
    UNUSED.test(id) ? { code: 'export default {}', syntheticNamedExports: true } : null,
};
