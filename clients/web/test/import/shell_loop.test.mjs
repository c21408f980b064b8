// The manual's shell loop and the web app must give a video the same source.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { readFolder, scratch } from './reading.mjs';

const MANUAL = new URL('../../../../docs/reference/videos/imports.md', import.meta.url);
/** It responds with the source as the recording's id. */
const COMMAND = `weir() {
  while [ "$1" != --source ]; do shift; done
  jq -n --arg id "$2" '{upload: $id}'
}`;

test('the loop sends only videos with the web app’s sources, and names each', async () => {
  const sites = ['youtube', 'twitch:vod', 'generic', 'html5', 'PeerTube'];
  const files = sites.flatMap((extractor, i) => [
    [`${i} [v${i}].info.json`, JSON.stringify({ id: `v${i}`, title: 'A', extractor })],
    [`${i} [v${i}].mp4`, 'bytes'],
  ]);
  files.push(['5.info.json', '{"id": "v5", "extractor": "youtube"}'], ['5.mp4.part', 'by']);
  for (const [name, content] of files) writeFileSync(join(scratch, name), content);
  const [, loop] = /```bash\n(.*?)```/s.exec(readFileSync(MANUAL, 'utf8'));
  const options = { cwd: scratch, encoding: 'utf8' };
  const output = execFileSync('bash', ['-c', `${COMMAND}\n${loop}`], options);
  const sent = [...output.matchAll(/: recording (.*)/g)].map(([, source]) => source);
  assert.deepEqual(sent, ['youtube:v0', 'twitch:v1']);
  assert.equal(output.match(/: skipped/g).length, 4);
  const sources = (await readFolder(files)).videos.map((video) => video.source);
  assert.ok(sent.every((source) => sources.includes(source)));
});
