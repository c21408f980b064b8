// SRT, backup encoders and the placeholder, with real encoders. Each test has its own channel.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { Cluster, until } from '../lib/cluster.mjs';
import { liveReady, masterPlaylist, mediaPlaylist } from '../lib/hls.mjs';
import { lossyRelay, makeClip, pictures, send } from '../lib/inputs.mjs';
import { ffmpegInput } from '../lib/names.mjs';

const PASSPHRASE = 'passphrase=0123456789abcdef';
let cluster, n1, n2, n3, clip;

/** It is 503 while the node that receives the stream is slow. */
const health = (name) =>
  until(`the health of ${name}`, () => cluster.admin('GET', `/api/channels/${name}/health`));
const ends = (name) => until(`the end of ${name}`, async () => !(await health(name)).live);
const backupReady = (name) =>
  until(`the backup of ${name}`, async () => (await health(name)).backup_ready);
const srtPid = (node) =>
  Number([...readFileSync(node.log, 'utf8').matchAll(/srt_listening.* pid=(\d+)/g)].at(-1)[1]);

/** Waits for new segments from that source; returns the broadcast. */
async function shows(name, source, segments = 1) {
  await until(`${name} from its ${source}`, async () => (await health(name)).source === source);
  const live = await until(`${name} ready`, () => liveReady(n1, name));
  const newest = async () =>
    (await mediaPlaylist(n1, live.playlist.replace('master', 'source'))).last;
  const from = await newest();
  await until(`segments of ${name}`, async () => (await newest()) > from + segments);
  return live.broadcast;
}

async function channel(name, placeholder = false) {
  const { key } = await cluster.channel(name);
  await until('stream settings', () =>
    cluster.admin('PUT', `/api/channels/${name}/placeholder`, { placeholder }),
  );
  return key;
}

async function recordsUnchanged(name, file, url, beforeEnd = () => {}) {
  const encoder = send(file, url);
  const broadcast = await shows(name, 'primary', 3);
  assert.equal((await health(name)).protocol, 'srt');
  beforeEnd();
  encoder.kill('SIGTERM');
  await ends(name);
  const [sent, stored] = await Promise.all([
    pictures(file),
    pictures(`${n1.http}/hls/${name}/vod/${broadcast}/source.m3u8`),
  ]);
  assert.deepEqual(stored.slice(0, 90), sent.slice(0, 90));
}

describe('inputs', () => {
  before(async () => {
    const options = [
      'media.rung_height = 0',
      'media.segment_ms = 1000',
      'media.grace_ms = 14000',
      `srt.${PASSPHRASE}`,
    ];
    cluster = await Cluster.start(options.join('\n'), undefined, 3, { srt: true });
    [n1, n2, n3] = cluster.nodes;
    clip = await makeClip(join(cluster.dir, 'clip.mp4'));
  });
  after(() => cluster?.stop());

  describe('while all nodes run', { concurrency: true }, () => {
    it('SRT delivers every picture with 5% packet loss', async () => {
      const relay = await lossyRelay(n1.ports.rtmp, 0.05);
      const url = `${relay.url}?${PASSPHRASE}&latency=1500000&connect_timeout=30000&streamid=${await channel('lossy')}`;
      await recordsUnchanged('lossy', clip, url, () => {
        relay.share = 0;
      }).finally(relay.close);
      assert.ok(relay.lost > 10, `${relay.lost} packets were lost`);
    });

    it('SRT carries HEVC and Opus, with the key in the access control syntax', async () => {
      const hevc = await makeClip(join(cluster.dir, 'hevc.mp4'), [
        '-c:v',
        'libx265',
        '-preset',
        'ultrafast',
        '-x265-params',
        'open-gop=0',
        '-c:a',
        'libopus',
      ]);
      await recordsUnchanged(
        'hevc',
        hevc,
        `${n1.srt}?${PASSPHRASE}&connect_timeout=30000&streamid=#!::r=live/${await channel('hevc')},m=publish`,
      );
    });

    it('SRT refuses wrong keys, wrong passphrases and other codecs', async () => {
      const key = await channel('wrong');
      for (const query of [
        `${PASSPHRASE}&streamid=${key}x`,
        `streamid=${key}`,
        `${PASSPHRASE}x&streamid=${key}`,
      ]) {
        assert.notEqual((await send(clip, `${n1.srt}?${query}`).ended).code, 0, query);
      }
      assert.equal((await health('wrong')).live, false);
      await send(
        await makeClip(join(cluster.dir, 'mpeg2.ts'), ['-c:a', 'aac']),
        `${n1.srt}?${PASSPHRASE}&connect_timeout=30000&streamid=${key}`,
      ).ended;
      await until('the reason', () =>
        readFileSync(n1.log, 'utf8').includes('The codec mpeg2video is not supported'),
      );
      assert.ok(!readFileSync(n1.log, 'utf8').includes(key));
    });

    it('the SRT process is sandboxed, and is replaced when it dies', async () => {
      const url = `${n2.srt}?${PASSPHRASE}&connect_timeout=30000&streamid=${await channel('again')}`;
      const first = send(clip, url);
      const broadcast = await shows('again', 'primary', 0);
      const pid = srtPid(n2);
      for (const thread of readdirSync(`/proc/${pid}/task`))
        assert.match(readFileSync(`/proc/${pid}/task/${thread}/status`, 'utf8'), /Seccomp:\s+2/);
      assert.doesNotMatch(
        readFileSync(`/proc/${n2.process.pid}/maps`, 'utf8'),
        /libsrt|libavformat/,
      );
      process.kill(pid, 'SIGKILL');
      first.kill();
      await until('a new process', () => srtPid(n2) !== pid);
      const second = send(clip, url);
      assert.equal(await shows('again', 'primary'), broadcast);
      second.kill('SIGTERM');
    });

    it('the backup continues the broadcast while the primary hangs, and after it stops', async () => {
      const key = await channel('pair');
      const primary = send(clip, `${n2.rtmp}/${key}`);
      const broadcast = await shows('pair', 'primary', 0);
      const backup = send(
        clip,
        `${(await cluster.admin('GET', '/api/channels/pair/stream-settings', undefined, n2)).backup_server}/${key}`,
      );
      await backupReady('pair');
      for (const [signal, source] of [
        ['SIGSTOP', 'backup'],
        ['SIGCONT', 'primary'],
        ['SIGTERM', 'backup'],
      ]) {
        if (signal === 'SIGTERM') await backupReady('pair');
        primary.kill(signal);
        assert.equal(await shows('pair', source), broadcast);
      }
      backup.kill('SIGTERM');
      await ends('pair');
    });

    it('a channel gets the qualities of its own ladder', async () => {
      const key = await channel('small');
      await cluster.cli('channel', 'ladder', 'small', '90p');
      const encoder = send(clip, `${n1.rtmp}/${key}`);
      await until('90p', async () =>
        (await masterPlaylist(n1, '/hls/small/master.m3u8')).includes('90p.m3u8'),
      );
      encoder.kill('SIGTERM');
    });

    it('the placeholder ends the broadcast when no encoder returns', async () => {
      const encoder = send(clip, `${n2.rtmp}/${await channel('gone', true)}`);
      const broadcast = await shows('gone', 'primary', 0);
      encoder.kill();
      assert.equal(await shows('gone', 'placeholder'), broadcast);
      await ends('gone');
      const { stdout } = await promisify(execFile)('ffprobe', [
        '-select_streams',
        'v',
        '-show_entries',
        'frame=width',
        ...ffmpegInput(`${n1.http}/hls/gone/vod/${broadcast}/source.m3u8`),
      ]);
      assert.match(stdout, /width=320[^]*width=640/, 'FFmpeg decodes both');
    });
  });

  it('backup and placeholder take over from a dead node, until the primary returns', async () => {
    const keys = { backed: await channel('backed'), held: await channel('held', true) };
    const start = (node) => Object.values(keys).forEach((key) => send(clip, `${node.rtmp}/${key}`));
    const both = (backed, held) => Promise.all([shows('backed', backed), shows('held', held)]);
    start(n3);
    send(clip, `${n2.srt}?${PASSPHRASE}&connect_timeout=30000&streamid=${keys.backed},backup`);
    const broadcasts = await both('primary', 'primary');
    await backupReady('backed');
    await n3.kill();
    assert.deepEqual(await both('backup', 'placeholder'), broadcasts);
    start(n1);
    assert.deepEqual(await both('primary', 'primary'), broadcasts);
    await backupReady('backed');
  });
});
