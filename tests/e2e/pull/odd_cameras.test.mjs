// Cameras that behave oddly, or fail.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { launch, plays } from '../lib/browser.mjs';
import { freePorts, until } from '../lib/cluster.mjs';
import { makeClip, send } from '../lib/inputs.mjs';
import { Camera, footage } from './camera.mjs';
import { assertPlays, Source, startSite } from './sources.mjs';

const film = footage(1);
let cluster;

async function pull(options, addressOf = (camera) => camera.url) {
  const camera = await Camera.start(film, options);
  return Object.assign(await Source.set(cluster, addressOf(camera)), { camera });
}

describe('cameras', { concurrency: 5 }, () => {
  before(async () => {
    cluster = await startSite(1);
  });
  after(() => cluster?.stop());

  it('key frames a minute apart play, also for a viewer who comes between them', async () => {
    const source = await pull(footage(60));
    await source.grows(35);
    const browser = await launch();
    await plays(browser, source.node, `/${source.name}`).finally(() => browser.close());
    await until(
      'the second key frame',
      async () => (await source.broadcasts())[0].duration_ms > 58_000,
      90_000,
      500,
    );
    const { video } = await source.plays();
    assert.equal(Math.round(video.keys[1] - video.keys[0]), 60);
    assert.equal(source.camera.connections, 1);
  });

  it('a session with timeout=10 lasts', async () => {
    const source = await pull({ timeoutS: 10 });
    await source.grows(18);
    await source.plays();
    assert.equal(source.camera.connections, 1);
  });

  for (const loses of ['video', 'audio']) {
    it(`a camera that loses its ${loses} is reconnected`, async () => {
      const source = await pull({ loses });
      await until('a new connection', () => source.camera.connections > 1, 60_000);
      await source.grows(3);
      assert.deepEqual([(await source.broadcasts()).length, source.camera.connections], [1, 2]);
      await source.ask('DELETE');
    });
  }

  for (const clock of [0.8, 1.25]) {
    it(`a camera whose clock runs at ${clock} makes one recording with true dates`, async () => {
      const source = await pull({ clock });
      await source.grows(25); // it is then 5 s off, or more
      await until('a true date', async () => {
        const { parsed } = await source.playlist();
        const endMs = parsed.segments.reduce(
          (ms, s) => (s.programDateTime?.getTime() ?? ms) + 1000 * (s.duration ?? 0),
          NaN,
        );
        return Math.abs(Date.now() - endMs) < 2500;
      });
      await source.plays();
      assert.deepEqual([(await source.broadcasts()).length, source.camera.connections], [1, 1]);
    });
  }

  for (const algorithm of ['SHA-256', 'Basic']) {
    it(`a camera that offers only ${algorithm} plays`, async () => {
      await (await pull({ algorithm, password: '#@:+/?' }, (c) => c.urlWith('#@:+/?'))).plays();
    });
  }

  it('missing parameter sets and broken extra tracks do not stop the picture', async () => {
    const moreSdp = [
      'junk',
      'm=application 0 RTP/AVP smart/1/90000',
      'm=audio 0 RTP/AVP 97',
      'a=rtpmap:97 MPEG4-GENERIC/0',
      'm=video',
    ];
    await (await pull({ sets: 'stream', moreSdp })).plays();
  });

  it('a camera without sound, and with parameter sets only in its description, plays', async () => {
    await (
      await pull({ sets: 'description', isMute: true, runsFree: true })
    ).plays({ isMute: true });
  });

  it('parameter sets in one unit with their key frame play', async () => {
    await (await pull({ sets: 'glued' })).plays();
  });

  it('a marker bit on SPS, SEI or a first slice ends no picture', async () => {
    const { video } = await (await pull({ marksAll: true })).plays();
    assert.equal(video.times.indexOf(video.keys[3]), 3 * film.frames.length);
  });

  for (const codec of ['pcm_alaw', 'pcm_mulaw']) {
    it(`G.711 is heard over RTMP: ${codec}`, async () => {
      const channel = await Source.set(cluster);
      const codecs = ['-c:v', 'libx264', '-preset', 'ultrafast', '-c:a', codec, '-ar', '8000'];
      const encoder = send(
        await makeClip(join(cluster.dir, `${codec}.flv`), codecs),
        `${channel.node.rtmp}/${channel.key}`,
      );
      await channel.grows(4);
      encoder.kill('SIGTERM');
      assert.equal((await assertPlays(await channel.recording())).audio.codec_name, 'aac');
    });
  }

  it('RTSPS plays, unless the certificate is for another name', async () => {
    const tls = cluster.sourceTls;
    await (await pull({ tls })).plays();
    await (
      await pull({ tls }, (c) => c.url.replace('127.0.0.1', 'localhost'))
    ).fails('certificate');
  });

  it('a redirect is followed, but not to a private address or with the log-in', async () => {
    const hidden = await Camera.start(film, { host: '127.0.0.2' });
    const other = await Camera.start(film);
    await assert.rejects(Source.set(cluster, hidden.url), /private_address/);
    await (await pull({ redirect: hidden.url })).fails('private_address');
    assert.equal(hidden.connections, 0);
    await (await pull({ redirect: other.url })).plays();
    Object.assign(other, { algorithm: 'Basic', password: 'secret' });
    await (await pull({ redirect: other.url }, (c) => c.urlWith('secret'))).fails('login');
    await (await pull({}, (c) => (c.redirect = c.url))).fails('protocol', /redirects/);
  });

  it('the owner sees why a camera fails', async () => {
    const locked = { algorithm: 'MD5', password: 'secret' };
    await (await pull(locked)).fails('login', /needs a log-in/);
    await (await pull(locked, (c) => c.urlWith('wrong'))).fails('login');
    await (
      await pull({ ...locked, algorithm: 'SHA-1' }, (c) => c.urlWith('secret'))
    ).fails('login', /method/);
    await (await pull({ status: 404 })).fails('not_found');
    await (await pull({ status: 453 })).fails('refused', /453/);
    await (await pull({ codec: 'JPEG' })).fails('format', /JPEG/);
    await (
      await pull({ tls: cluster.sourceTls }, (c) => c.url.replace('rtsps', 'rtsp'))
    ).fails('protocol');
    await (
      await Source.set(cluster, `rtsp://127.0.0.1:${await freePorts(1)}`)
    ).fails('unreachable');
  });

  it('rtsps to a port without TLS names the protocol, unless the port is closed', async () => {
    await (await pull({}, (c) => c.url.replace('rtsp', 'rtsps'))).fails('protocol');
    const closed = await Source.set(cluster, `rtsps://127.0.0.1:${await freePorts(1)}`);
    await closed.fails('unreachable');
  });

  it('a camera that hangs up or freezes continues its broadcast', async () => {
    const source = await pull();
    await source.grows(2);
    source.camera.hangUp();
    await source.grows(3);
    source.camera.isFrozen = true;
    await source.becomes('silent');
    source.camera.isFrozen = false;
    await source.grows(3);
    assert.equal((await source.broadcasts()).length, 1);
    await source.ask('DELETE');
  });
});
