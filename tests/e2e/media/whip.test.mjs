// WHIP with libdatachannel. Each test has its own channel. n3 has no role `ingest`.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { whenAvailable } from '../lib/available.mjs';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { liveReady, mediaPlaylist } from '../lib/hls.mjs';
import { lossyRelay, makeClip, pictures } from '../lib/inputs.mjs';
import { recording } from '../lib/media.mjs';
import { Person } from '../lib/people.mjs';
import { Relay } from '../lib/relay.mjs';
import { Machine } from '../lib/setup.mjs';
import { join as signUp } from '../lib/site.mjs';
import { closeWhipLibrary, loadFilm, postOffer, WhipSender } from '../lib/whip/senders.mjs';

const LINES = {
  n2: 'listen.whip = *:PORT\nwhip.public = localhost:PORT',
  n3: 'node.roles = log transcode edge chat api',
};
let cluster, n1, n2, n3, clip, film, offer;

const health = (name) => cluster.admin('GET', `/api/channels/${name}/health`);
const tells = (name, text) =>
  until(`${name} is told ${text}`, async () => text.test(JSON.stringify(await health(name))));
const keyOf = async (name) => (await cluster.channel(name)).key;
const whipPid = (node) =>
  Number([...readFileSync(node.log, 'utf8').matchAll(/whip_listening.* pid=(\d+)/g)].at(-1)[1]);

async function start(t, url, token, options) {
  const sender = await WhipSender.start(film, url, token, options);
  t.after(() => sender.close());
  return sender;
}

/** Waits for new segments; returns the broadcast. */
async function grows(name, segments = 1) {
  const { playlist, broadcast } = await until(`${name} ready`, () => liveReady(n1, name));
  const source = () => mediaPlaylist(n1, playlist.replace('master', 'source'));
  const goal = (await until(`the playlist of ${name}`, source)).last + segments;
  await until(`segments of ${name}`, async () => (await source()).last > goal);
  return broadcast;
}

describe('WHIP', () => {
  before(async () => {
    const options = [
      'media.rung_height = 0',
      'media.segment_ms = 1000',
      'media.grace_ms = 120000',
      'accounts.signup = open',
    ].join('\n');
    const prepare = (node) =>
      node.cluster.rewrite(
        node,
        `${options}\n${LINES[node.name] ?? ''}`.replaceAll('PORT', node.ports.rtmps),
      );
    cluster = await Cluster.start(options, undefined, 3, { whip: true, prepare });
    [n1, n2, n3] = cluster.nodes;
    const codecs = '-c:v libx264 -preset ultrafast -bf 3 -b-pyramid normal -slices 3';
    clip = await makeClip(join(cluster.dir, 'clip.mp4'), codecs.split(' '));
    film = loadFilm(clip);
    const unused = new WhipSender();
    offer = unused.offer;
    unused.close();
  });
  after(async () => {
    await cluster?.stop();
    closeWhipLibrary();
  });

  describe('while all nodes run', { concurrency: 4 }, () => {
    it('slices and B-frames stay intact with 5% loss, without sender reports', async (t) => {
      const line = await lossyRelay(n1.ports.rtmps, 0.05);
      t.after(line.close);
      const sender = await start(t, n1.whip, await keyOf('lossy'), { line, reports: false });
      await grows('lossy', 8);
      assert.equal((await health('lossy')).protocol, 'whip');
      await sender.stop();
      const stored = await pictures(n1.http + (await recording(n1, 'lossy')).of('source'));
      assert.deepEqual(new Set(stored), new Set(await pictures(clip)));
      assert.ok(line.lost > 10, `${line.lost} packets were lost`);
    });

    it('Location starts with a slash, and DELETE at any node ends the broadcast', async (t) => {
      const sender = await start(t, n3.whip, await keyOf('ending'));
      const status = async (node, options, path = sender.location) =>
        (await node.fetch(path, options)).status;
      const patch = (headers, body = 'a=end-of-candidates\r\n') =>
        status(n2, {
          method: 'PATCH',
          body,
          headers: { 'Content-Type': 'application/trickle-ice-sdpfrag', ...headers },
        });
      assert.match(sender.location, /^\/api\/whip\/\w{40}$/);
      assert.equal(await status(n1), 204);
      assert.equal(await patch(), 204);
      assert.equal(await patch({}, '{}'), 400);
      const [ufrag] = /a=ice-ufrag:\S+/.exec(sender.offer);
      assert.equal(await patch({ 'If-Match': '*' }), 204);
      assert.equal(await patch({ 'If-Match': '*' }, `${ufrag}\r\na=end-of-candidates\r\n`), 204);
      assert.equal(await patch({ 'If-Match': '"*"' }, `${ufrag}x\r\n`), 422);
      assert.equal(await patch({}, 'a=ice-ufrag:other'), 422);
      assert.equal(await patch({ 'Content-Type': 'text/plain' }), 415);
      assert.equal(
        await status(n1, { method: 'DELETE' }, `${sender.location.slice(0, -8)}00000000`),
        404,
      );
      await grows('ending');
      assert.equal(await status(n3, { method: 'DELETE' }), 200);
      await sender.ended;
      await recording(n1, 'ending');
      assert.equal(await status(n2, { method: 'DELETE' }), 404);
    });

    it('both DTLS roles work, and only with the announced certificate', async (t) => {
      for (const [own, other] of [
        ['active', 'passive'],
        ['passive', 'active'],
      ]) {
        const edit = (sdp) => sdp.replaceAll('actpass', own);
        const sender = await start(t, n1.whip, await keyOf(own), { edit });
        assert.ok(sender.answer.includes(`a=setup:${other}`));
        await grows(own, 0);
        const wrong = (sdp) => edit(sdp).replace(/sha-256 .{11}/g, 'sha-256 00:00:00:00');
        await assert.rejects(start(t, n1.whip, await keyOf(`${own}2`), { edit: wrong }), /failed/);
        await tells(`${own}2`, /encrypted connection/);
      }
    });

    it('the answer names the public address; the owner is told when no UDP arrives', async () => {
      const answer = await postOffer(n2.whip, await keyOf('blocked'), offer);
      assert.ok((await answer.text()).includes(` 127.0.0.1 ${n2.ports.rtmps} typ host`));
      await tells('blocked', /No UDP packet .* at 127\.0\.0\.1:/);
      assert.equal((await n1.fetch(answer.headers.get('Location'))).status, 404);
    });

    it('a session expires when its line is dead', async (t) => {
      const line = await lossyRelay(n1.ports.rtmps, 0);
      t.after(line.close);
      const { location } = await start(t, n1.whip, await keyOf('dead'), { line });
      await grows('dead', 0);
      line.share = 1;
      await until('the expiry', async () => (await n1.fetch(location)).status === 404);
    });

    it('wrong keys and offers are refused with their reason, and start no broadcast', async () => {
      const key = await keyOf('wrong');
      for (const [status, reason, ...request] of [
        [401, /stream key/, undefined, offer],
        [401, /stream key/, `${key}x`, offer],
        [415, /application\/sdp/, key, offer, { 'Content-Type': 'text/plain' }],
        [422, /needs H\.264/, key, offer.replace('H264', 'VP8')],
        [400, /no SDP/, key, ''],
        [422, /one video track/, key, offer.repeat(100)],
      ]) {
        const answer = await postOffer(n1.whip, ...request);
        assert.match((await answer.json()).message, reason);
        assert.equal(answer.status, status);
        assert.equal(answer.headers.has('WWW-Authenticate'), status === 401);
      }
      await tells('wrong', /H\.264|offer|track/);
      assert.equal((await health('wrong')).live, false);
      assert.ok(!readFileSync(n1.log, 'utf8').includes(key));
    });

    it('a log-in streams only to its own channel, until the operator ends that', async (t) => {
      const erin = new Person(cluster);
      await erin.must('POST', '/api/signup', {
        name: 'erin',
        password: 'a long and rare password',
      });
      await cluster.create('/api/admin/channels', { name: 'lesson', owner: 'erin' });
      await cluster.channel('foreign');
      const headers = { Cookie: erin.cookie, Origin: n1.http };
      const send = (name, more) =>
        start(t, `${n1.whip}?channel=${name}`, undefined, { headers: { ...headers, ...more } });
      await assert.rejects(send('foreign'), /: 403 /);
      await assert.rejects(send('lesson', { Origin: 'https://other.example' }), /: 403 /);
      await assert.rejects(send('lesson', { Cookie: '' }), /: 401 /);
      await assert.rejects(send('lesson', { 'X-Weir-Secret': 'wrong' }), /: 401 /);
      const sender = await send('lesson');
      await grows('lesson', 0);
      await cluster.cli('broadcast', 'end', 'lesson');
      await sender.ended;
      await assert.rejects(send('lesson'), /: 403 .*has ended this broadcast/);
    });

    it('a pass works at another node, and its broadcast ends with the log-in', async (t) => {
      const finn = new Person(cluster);
      await finn.must('POST', '/api/signup', {
        name: 'finn',
        password: 'a long and rare password',
      });
      await cluster.create('/api/admin/channels', { name: 'talk', owner: 'finn' });
      const { pass } = await finn.must('POST', '/api/me/pass', {});
      await start(t, `${n3.whip}?channel=talk`, pass, { headers: { Origin: n1.http } });
      await grows('talk', 2);
      await finn.must('POST', '/api/logout', {});
      await recording(n1, 'talk');
    });

    it('the broadcast of a log-in ends when the channel gets another owner', async (t) => {
      const gail = await signUp(cluster, 'gail');
      await signUp(cluster, 'hugo');
      await cluster.create('/api/admin/channels', { name: 'sold', owner: 'gail' });
      const headers = { Cookie: gail.cookie, Origin: n1.http };
      await start(t, `${n1.whip}?channel=sold`, undefined, { headers });
      await grows('sold', 0);
      await cluster.admin('POST', '/api/admin/channels/sold', { owner: 'hugo' });
      await recording(n1, 'sold');
    });

    it('a relay passes all requests on, and the address may end with a slash', async (t) => {
      const relay = await Relay.start(cluster);
      for (const url of [n1.whip, `${n1.whip}/`, `${relay.http}/whip`, `${relay.http}/whip/`]) {
        const { status, headers } = await fetch(url, { method: 'OPTIONS' });
        assert.deepEqual([status, headers.get('Accept-Post')], [200, 'application/sdp']);
        assert.equal((await fetch(url)).status, 204);
      }
      const sender = await start(t, `${relay.http}/whip/`, await keyOf('far'));
      await grows('far', 0);
      assert.equal((await fetch(sender.session, { method: 'DELETE' })).status, 200);
      await recording(n1, 'far');
    });

    it('the API and the command show the address, and a new key ends the session', async (t) => {
      const key = await keyOf('shown');
      const { whip } = await cluster.admin(
        'GET',
        '/api/channels/shown/stream-settings',
        undefined,
        n3,
      );
      assert.equal(whip.server, n3.whip);
      assert.match(await cluster.cli('channel', 'settings', 'shown'), /WHIP server +http.*\/whip/);
      const sender = await start(t, whip.server, key);
      await cluster.create('/api/admin/channels/shown/key', {});
      await until('the end of the connection', () => !sender.isOpen());
    });
  });

  it('init and join open the port, and the doctor names its public address', async (t) => {
    const [first, second] = [await Machine.create(t), await Machine.create(t)];
    const options = [
      '--url',
      'http://live.example.org',
      '--public',
      '127.0.0.1',
      '--set',
      'whip.public=127.0.0.2:7',
    ];
    assert.equal((await first.setUp('init', ...options)).code, 0);
    const invitation = (await first.cli(['cluster', 'invite'])).out.trim().split(' ').slice(2);
    assert.equal((await second.setUp('join', '--no-start', ...invitation)).code, 0);
    for (const machine of [first, second]) {
      assert.ok(machine.read('weir.conf').includes(`listen.whip = *:${machine.ports.rtmp + 10}`));
    }
    assert.doesNotMatch(second.read('weir.conf'), /whip\.public/);
    const findings = (await first.cli(['doctor', 'ports'])).out.replace(/\s+/g, ' ');
    assert.match(findings, /private address 127\.0\.0\.2:7/);
    assert.match(
      findings,
      /from outside can't be tested, so check the firewall for (srt \d+, )?whip \d+/,
    );
  });

  it('a node without an address names that of the site, as in a container', async (t) => {
    const machine = await Machine.create(t);
    assert.equal((await machine.setUp('init')).code, 0);
    await machine.cli(['user', 'create', 'boxed']);
    await machine.cli(['channel', 'create', 'boxed', '--owner', 'boxed']);
    const [key] = /live_\S+/.exec((await machine.cli(['channel', 'key', 'boxed'])).out);
    const { answer } = await start(t, `http://127.0.0.2:${machine.ports.http}/whip`, key);
    assert.ok(answer.includes(` 127.0.0.2 ${machine.ports.rtmp + 10} typ host`));
  });

  it('the answer has the published port of the line, not that of the listener', async (t) => {
    const listener = `listen.whip = *:${await freePorts(1)}`;
    const boxed = await Cluster.start(listener, undefined, 1, { whip: true });
    t.after(() => boxed.stop());
    const [node] = boxed.nodes;
    const url = `http://127.0.0.1:${node.ports.http}/whip`;
    const answer = await postOffer(url, (await boxed.channel('mapped')).key, offer);
    assert.ok((await answer.text()).includes(` 127.0.0.1 ${node.ports.rtmps} typ host`));
  });

  it('the WHIP process is sandboxed, and is replaced when it dies', async (t) => {
    const key = await keyOf('again');
    const { location } = await start(t, n2.whip, key);
    const broadcast = await grows('again', 0);
    const pid = whipPid(n2);
    assert.match(readFileSync(`/proc/${pid}/status`, 'utf8'), /Seccomp:\s+2/);
    assert.doesNotMatch(readFileSync(`/proc/${n2.process.pid}/maps`, 'utf8'), /libsrtp/);
    process.kill(pid, 'SIGKILL');
    await until('a new process', () => whipPid(n2) !== pid);
    assert.equal((await n1.fetch(location)).status, 404);
    await start(t, n2.whip, key);
    assert.equal(await grows('again'), broadcast);
    assert.equal(await n1.metric('weir_whip_restarts_total'), 0);
    assert.equal(await n2.metric('weir_whip_restarts_total'), 1);
  });

  it('the backup continues when the node dies, and the primary returns elsewhere', async (t) => {
    const key = await keyOf('pair');
    const isFrom = (source) => until(source, async () => (await health('pair')).source === source);
    await start(t, n2.whip, key);
    const broadcast = await grows('pair', 0);
    await start(t, `${n1.whip}?backup`, key);
    await until('the backup', async () => (await health('pair')).backup_ready);
    await n2.kill();
    await isFrom('backup');
    assert.equal(await grows('pair'), broadcast);
    await whenAvailable(() => start(t, n3.whip, key));
    await isFrom('primary');
    assert.equal(await grows('pair'), broadcast);
  });
});
