// `weir doctor speech` for a node that does not run.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { Child } from '../lib/child.mjs';
import { weir } from '../lib/cluster.mjs';

/** `options` are lines of the configuration. Each finding is a line: `STATUS TEXT -> REMEDY`. */
export async function doctorSpeech(options, timeoutMs = 600_000) {
  const folder = mkdtempSync(`${tmpdir()}/weir-speech-`);
  const config = `node.name = n1
node.data = ${folder}/data
cluster.secret = the-secret-of-the-cluster
cluster.node = n1 id=1 peer=[::1]:1 broker=[::1]:2 http=[::1]:3 rtmp=[::1]:4
${options}\n`;
  writeFileSync(`${folder}/weir.conf`, config, { mode: 0o600 });
  const flags = ['--json', '--config', `${folder}/weir.conf`, '--timeout', String(timeoutMs)];
  const child = new Child(weir, ['doctor', 'speech', ...flags]);
  const { code } = await child.ended;
  rmSync(folder, { recursive: true });
  const { findings } = JSON.parse(child.out);
  assert.equal(code, findings.some(({ status }) => status === 'problem') ? 3 : 0, child.out);
  return findings.map(({ status, text, remedy }) => `${status} ${text} -> ${remedy}`).join('\n');
}
