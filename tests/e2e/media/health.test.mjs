// Health of streams and of nodes: the same answers on every node, also after one has died.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Child } from '../lib/child.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { knownEverywhere } from '../lib/room.mjs';
import { publish } from '../lib/stream.mjs';

let cluster, good, rare, activity;
const keys = {};

/** A stream with a key frame every 8 s. */
function publishRare(url) {
  return new Child(
    'ffmpeg',
    [
      '-hide_banner',
      '-loglevel',
      'error',
      '-nostdin',
      '-re',
      '-f',
      'lavfi',
      '-i',
      'testsrc2=size=320x180:rate=30',
      '-re',
      '-f',
      'lavfi',
      '-i',
      'sine=frequency=330:sample_rate=48000',
      '-c:v',
      'libx264',
      '-preset',
      'ultrafast',
      '-tune',
      'zerolatency',
      '-b:v',
      '300k',
      '-g',
      '240',
      '-keyint_min',
      '240',
      '-sc_threshold',
      '0',
      '-pix_fmt',
      'yuv420p',
      '-c:a',
      'aac',
      '-f',
      'flv',
      url,
    ],
    { stdio: ['ignore', 'ignore', 'pipe'] },
  );
}

const running = () => cluster.nodes.filter((n) => !n.ended);
const ask = (path, node) => cluster.adminOnce('GET', path, undefined, node);
const askAll = (path) => Promise.all(running().map((n) => ask(path, n)));
const advice = (health, code) => health.advice.find((a) => a.code === code);

before(async () => {
  cluster = await Cluster.start();
  for (const name of ['alice', 'bob'])
    ({ key: keys[name] } = await cluster.channel(name, `The day of ${name}`));
  good = publish(`${cluster.nodes[0].rtmp}/${keys.alice}`);
  rare = publishRare(`${cluster.nodes[1].rtmp}/${keys.bob}`);
});
after(async () => {
  rare?.kill('SIGTERM');
  await good?.stop();
  await cluster?.stop();
});

test('a channel that is not live has no figures; an unknown one is not found', async () => {
  await cluster.channel('carol');
  await knownEverywhere(cluster, 'carol');
  const health = await ask('/api/channels/carol/health', cluster.nodes[1]);
  assert.deepEqual([health.live, health.video, health.advice], [false, null, []]);
  await assert.rejects(ask('/api/channels/nobody/health', cluster.nodes[1]), /404/);
});

test('rare key frames are reported as bad on every node', async () => {
  const all = await until('two key frames', async () => {
    const answers = await askAll('/api/channels/bob/health');
    return answers.every((h) => h.keyframe_interval_s !== null) && answers;
  });
  for (const health of all) {
    const { level, value } = advice(health, 'keyframes');
    assert.equal(level, 'bad');
    assert.ok(Math.abs(value - 8) < 0.1, `${value} s`);
    assert.equal(health.keyframe_interval_s, value);
  }
});

test('a good stream needs no advice', async () => {
  // `line` is left out: it shows how busy this machine is.
  const codes = ['keyframes', 'bitrate', 'frame_rate', 'sound', 'b_frames'];
  const answers = await until('figures', async () => {
    const all = await askAll('/api/channels/alice/health');
    return all.every((h) => h.keyframe_interval_s !== null) && all;
  });
  for (const h of answers) {
    assert.deepEqual(
      codes.map((code) => advice(h, code).level),
      codes.map(() => 'good'),
    );
    assert.deepEqual(
      [h.live, h.video.width, h.video.height, h.keyframe_interval_s],
      [true, 640, 360, 1],
    );
    assert.ok(Math.abs(h.video.frame_rate - 30) < 0.5, `${h.video.frame_rate} pictures a second`);
    assert.deepEqual([h.audio.sample_rate, h.audio.channels], [48000, 1]);
    assert.ok(h.bitrate > 100_000 && h.bitrate < 5_000_000, `${h.bitrate} bit/s`);
    assert.match(h.encoder, /FMLE|Lavf/);
  }
});

test('recent activity is the same on every node', async () => {
  const act = async (name, method, path, body) => {
    const answer = await fetch(cluster.nodes[2].http + path, {
      method,
      headers: { authorization: `Bearer ${tokens[name]}` },
      body: body && JSON.stringify(body),
    });
    assert.ok(answer.ok, `${method} ${path}: ${answer.status} ${await answer.text()}`);
  };
  const tokens = {};
  for (const name of ['Dora', 'Erin']) {
    await cluster.admin('POST', '/api/admin/users', {
      name: name.toLowerCase(),
      display_name: name,
    });
    ({ token: tokens[name] } = await cluster.admin(
      'POST',
      `/api/admin/users/${name.toLowerCase()}/tokens`,
      { scopes: ['account'] },
    ));
  }
  await until('new rules of the views', async () => {
    await act('Dora', 'PUT', '/api/channels/alice/follow');
    return true;
  });
  await act('Erin', 'PUT', '/api/channels/alice/follow');
  await act('Erin', 'DELETE', '/api/channels/alice/follow');
  await cluster.admin('POST', '/api/admin/channels/alice', { category: 'Music' });
  await cluster.admin('POST', '/api/admin/channels/alice', { title: 'A quiet evening' });
  await cluster.admin('POST', '/api/admin/subs', {
    channel: 'alice',
    user: 'dora',
    tier: 2,
    months: 3,
    key: 'invoice-1',
  });
  await cluster.admin('PUT', '/api/channels/alice/bans/erin', { reason: 'spam' });
  const all = await until('all events', async () => {
    const answers = await askAll('/api/channels/alice/activity');
    return answers.every((a) => a.activity.length === 5) && answers;
  });
  activity = all[0].activity;
  assert.deepEqual(
    activity.map((e) => [e.kind, e.user, e.display_name, e.text]),
    [
      ['ban', 'erin', 'Erin', 'spam'],
      ['sub', 'dora', 'Dora', 'tier 2, 3 months in all'],
      ['title', '', '', 'A quiet evening'],
      ['follow', 'dora', 'Dora', ''],
      ['start', 'alice', 'alice', 'A quiet evening'], // the broadcast's present title
    ],
  );
  for (const answer of all) assert.deepEqual(answer.activity, activity);
});

test('after the death of its node, a stream is measured where it arrives again', async () => {
  cluster.nodes[1].process.kill('SIGSTOP'); // its connections stay open
  await assert.rejects(
    ask('/api/channels/bob/health', cluster.nodes[0]),
    /503 .*n2.*does not answer/,
  );
  await cluster.nodes[1].kill();
  await assert.rejects(ask('/api/channels/bob/health', cluster.nodes[0]), /503 .*n2/);
  rare.kill('SIGTERM');
  rare = publishRare(`${cluster.nodes[2].rtmp}/${keys.bob}`);
  const all = await until('figures from the new node', async () => {
    const answers = await askAll('/api/channels/bob/health');
    return answers.every((h) => h.video !== null) && answers;
  });
  assert.deepEqual(
    all.map((h) => h.video.width),
    [320, 320],
  );
});

test('the administration page shows the state of each node, one that is down as well', async () => {
  const pages = await until('all partitions have a leader', async () => {
    const all = await askAll('/api/admin/nodes');
    return (
      all.every((p) => p.partitions.total > 0 && p.partitions.with_quorum === p.partitions.total) &&
      all
    );
  });
  for (const { nodes } of pages) {
    assert.deepEqual(
      nodes.slice(0, 3).map((n) => [n.name, n.up]),
      [
        ['n1', true],
        ['n2', false],
        ['n3', true],
      ],
    );
    assert.deepEqual(
      nodes
        .slice(3)
        .map((n) => [n.name, n.up])
        .sort(),
      cluster.fronts.map((f) => [f.name, true]),
    );
    assert.match(nodes[1].problem, /does not run there/);
    for (const n of [nodes[0], nodes[2]]) {
      assert.equal(n.streams, 1);
      assert.ok(
        n.load >= 0 && n.load <= 1 && n.disk_free_bytes > 0 && n.disk_bytes > n.disk_free_bytes,
      );
      assert.match(n.version, /^\d+\.\d+/);
      assert.ok(n.started_ms > 1e12);
    }
  }
});

test('a broadcast keeps its viewers over time, also for a node that was down', async () => {
  const path = '/api/channels/alice/viewers';
  const watch = (node, who) =>
    fetch(`${node.http}/hls/alice/source.m3u8`, { headers: { 'user-agent': who } });
  await until('two viewers', async () => {
    await Promise.all(running().map((n, i) => watch(n, `guest ${i}`)));
    return (await cluster.nodes[0].json('/api/streams')).streams.some((s) => s.viewers === 2);
  });
  const { broadcast } = await ask(path, cluster.nodes[2]);
  await good.stop();
  const figures = await until('the figures', async () => {
    const answer = await ask(`${path}?broadcast=${broadcast}`, cluster.nodes[2]);
    return answer.views === 2 && answer;
  });
  assert.deepEqual(
    [figures.broadcast, figures.step_ms, figures.peak_viewers, figures.views],
    [broadcast, 60_000, 2, 2],
  );
  assert.equal(Math.max(...figures.viewers), 2);
  cluster.nodes[1].start();
  await until('the same on the node that was down', async () => {
    assert.deepEqual(await ask(path, cluster.nodes[1]), await ask(path, cluster.nodes[0]));
    return true;
  });
  const events = (await ask('/api/channels/alice/activity', cluster.nodes[1])).activity;
  assert.deepEqual(events.slice(0, 4), activity.slice(0, 4));
  await assert.rejects(ask(`${path}?broadcast=77`, cluster.nodes[0]), /404/);
});

test('a node without the others names the cause', async () => {
  const [alone, ...others] = [...cluster.nodes, ...cluster.fronts];
  others.forEach((n) => n.process.kill('SIGSTOP'));
  const page = await until('the problem', async () => {
    const answer = await ask('/api/admin/nodes', alone);
    return answer.nodes[0].problem && answer;
  });
  others.forEach((n) => n.process.kill('SIGCONT'));
  assert.match(page.nodes[0].problem, /^cut off: /);
  assert.deepEqual(
    page.nodes.map((n) => n.up),
    [true, ...others.map(() => false)],
  );
  assert.equal(page.partitions.with_quorum, 0);
});
