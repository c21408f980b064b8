// What restream targets get of a broadcast with Opus.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Child } from '../lib/child.mjs';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { makeClip, send } from '../lib/inputs.mjs';
import { pitch, probe } from '../lib/media.mjs';
import { closeWhipLibrary, loadFilm, WhipSender } from '../lib/whip/senders.mjs';
import { CONFIG, goLive, launchWithDevices, openStudio, smallDevices } from '../studio/studio.mjs';

let cluster, node, ports, clip;
before(async () => {
  ports = await freePorts(3);
  const prepare = (each) => {
    const hosts = [...ports, each.ports.rtmp].map((port) => `127.0.0.1:${port}`);
    each.cluster.rewrite(each, `${CONFIG}restream.hosts = ${hosts.join(' ')}`);
  };
  cluster = await Cluster.start(CONFIG, undefined, 1, { whip: true, srt: true, prepare });
  [node] = cluster.nodes;
  const codecs = '-c:v libx264 -preset ultrafast -c:a libopus';
  clip = await makeClip(join(cluster.dir, 'clip.mp4'), codecs.split(' '));
});
after(async () => {
  await cluster?.stop();
  closeWhipLibrary();
});

const serverAt = (port) => `rtmp://127.0.0.1:${port}/live`;
const addTarget = (name, port, key) =>
  until('a target', () =>
    cluster.admin('POST', `/api/channels/${name}/restream`, { server: serverAt(port), key }),
  );

function converters() {
  const table = String(execFileSync('ps', ['-o', 'pid,args', '--ppid', String(node.process.pid)]));
  return [...table.matchAll(/^ *(\d+) .* sound$/gm)].map((row) => Number(row[1]));
}

/** Checks 6 s at a target. Returns their file. */
async function receiveAac(name, port) {
  const file = join(cluster.dir, `${name}.flv`);
  const args = `-nostdin -listen 1 -i ${serverAt(port)}/key -t 6 -c copy`;
  const target = new Child('ffmpeg', [...args.split(' '), file]);
  await addTarget(name, port, 'key');
  await target.ended;
  const { audio } = await probe(file);
  assert.deepEqual([audio.codec_name, audio.sample_rate, audio.channels], ['aac', '48000', 2]);
  return file;
}

test('WHIP is restreamed with AAC, which is made only while a target takes it', async (t) => {
  const { key } = await cluster.channel('mara');
  const sender = await WhipSender.start(loadFilm(clip), node.whip, key);
  t.after(() => sender.close());
  assert.equal(await pitch(await receiveAac('mara', ports[0])), 440);
  await until('the end of the conversion', () => converters().length === 0);
});

test('the conversion is sandboxed, and is replaced when it dies', async (t) => {
  const { key } = await cluster.channel('teo');
  const sender = await WhipSender.start(loadFilm(clip), node.whip, key);
  t.after(() => sender.close());
  const received = receiveAac('teo', ports[2]);
  const pid = await until('the conversion', () => converters()[0]);
  await until('its sandbox', () =>
    /Seccomp:\s+2/.test(readFileSync(`/proc/${pid}/status`, 'utf8')),
  );
  process.kill(pid, 'SIGKILL');
  assert.equal(await pitch(await received, 4), 440);
});

test('a browser is restreamed with AAC, which goes on across key frames', async (t) => {
  const browser = await launchWithDevices();
  const { page } = await openStudio(t, { cluster, browser }, 'noor', [smallDevices]);
  t.after(() => browser.close());
  await goLive(page);
  const { audio, video } = await probe(await receiveAac('noor', ports[1]));
  const framesAround = (key) => audio.times.filter((time) => Math.abs(time - key) < 0.32).length;
  const counts = video.keys.map(framesAround);
  assert.ok(Math.max(...counts) >= 30, `frames in 640 ms: ${counts}`);
});

test('encoders with SRT and RTMP keep their Opus', async (t) => {
  const [first, second, third] = await Promise.all(
    ['first', 'second', 'third'].map((name) => cluster.channel(name)),
  );
  await addTarget('first', node.ports.rtmp, second.key);
  await addTarget('second', node.ports.rtmp, third.key);
  const encoder = send(clip, `${node.srt}?streamid=${first.key}`);
  t.after(() => encoder.kill('SIGKILL'));
  await until('Opus after both', async () =>
    JSON.stringify(await cluster.admin('GET', '/api/channels/third/health')).includes('"opus"'),
  );
});
