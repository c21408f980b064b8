// Stops and kills each kind of sandboxed child. Its feature must recover, or fail clearly.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { sendFilm } from '../captions/live_show.mjs';
import { SENTENCES, speechFilm } from '../captions/speech.mjs';
import { startSpeechServer } from '../captions/speech_server.mjs';
import { Cluster, sleep, top, until } from '../lib/cluster.mjs';
import { makeClip, send } from '../lib/inputs.mjs';
import { Person, signUpReady } from '../lib/people.mjs';
import { SMALL } from '../lib/recording.mjs';
import { join as signUp } from '../lib/site.mjs';
import { setTiming } from '../lib/time/timing.mjs';
import { closeWhipLibrary, loadFilm, WhipSender } from '../lib/whip/senders.mjs';
import { Camera, footage } from '../pull/camera.mjs';
import { loopOf } from '../recordings/rerun.mjs';
import { ffmpeg, uploader } from '../uploads/upload.mjs';

setTiming({ STOPPED_CHILD: 1000 });
import { tone } from '../screens/overlays.mjs';

const TABLE = readFileSync(join(top, 'nodes/runtime/children/table.h'), 'utf8');
const KINDS = [...TABLE.matchAll(/ROW\(\w+, "([^"]+)"/g)].map(([, verb]) => verb);
const CONFIG = `${SMALL}accounts.signup = open
media.ladder = none
media.segment_ms = 1000
pull.hosts = 127.0.0.1
`;

let cluster, node, clip, film, image, speech;
let nChannels = 0;
before(async () => {
  speech = await startSpeechServer();
  speech.script = () => 'Hello';
  const config = `${CONFIG}speech.url = ${speech.url}\n`;
  const prepare = (each) =>
    each.cluster.rewrite(each, `${config}restream.hosts = 127.0.0.1:${each.ports.rtmp}`);
  cluster = await Cluster.start(CONFIG, undefined, 1, { whip: true, srt: true, prepare });
  [node] = cluster.nodes;
  clip = await makeClip(join(cluster.dir, 'aac.mp4'));
  const opus = '-c:v libx264 -preset ultrafast -c:a libopus'.split(' ');
  film = loadFilm(await makeClip(join(cluster.dir, 'opus.mp4'), opus));
  await ffmpeg('-f lavfi -i testsrc2=size=1280x720 -frames:v 1 image.jpg', cluster.dir);
  image = readFileSync(join(cluster.dir, 'image.jpg'));
  await signUpReady(cluster);
  await signUp(cluster, 'alice');
});
after(async () => {
  await cluster?.stop();
  await speech?.close();
  closeWhipLibrary();
});

const failures = (kind) => node.metric(`weir_child_failures_total{kind="${kind}"}`);
const logIn = () =>
  new Person(cluster).askOf(node, 'POST', '/api/login', {
    name: 'alice',
    password: 'correct horse',
  });

/** Signals the node's children of one kind. False: there is none. */
function signalAll(kind, signal) {
  const { pid } = node.process;
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? [];
  const signalOne = (child) => {
    try {
      const [, verb] = readFileSync(`/proc/${child}/cmdline`, 'utf8').split(/[\0:]/);
      return verb === kind && process.kill(Number(child), signal);
    } catch {
      return false; // it has exited
    }
  };
  return children.filter(signalOne).length > 0;
}

class Fault {
  constructor(kind, signal) {
    Object.assign(this, { kind, signal });
  }

  /** Hits a child that keeps running, and waits until the node has noticed it. */
  async hit() {
    const earlier = await failures(this.kind);
    await until('the child', () => signalAll(this.kind, this.signal));
    await until('its failure', async () => (await failures(this.kind)) > earlier);
  }

  /** Hits the child of a job, and returns the job's result. Repeats a job that was faster. */
  async during(job) {
    const earlier = await failures(this.kind);
    for (let i = 0; i < 10; i++) {
      const result = job();
      const isDone = () => Promise.race([result.then(() => true), sleep(1)]);
      while (!signalAll(this.kind, this.signal)) if (await isDone()) break;
      await result;
      if ((await failures(this.kind)) > earlier) return result;
    }
    return assert.fail('no child was hit');
  }
}

async function newChannel() {
  const name = `channel${++nChannels}`;
  return { ...(await uploader(cluster, name)), name };
}

/** Waits for more video than the node can have had in flight. */
async function grows(channel) {
  const lengthMs = async () => {
    const { broadcasts } = await channel.must('GET', '/broadcasts');
    return broadcasts.reduce((sum, one) => sum + (one.duration_ms ?? 0), 0);
  };
  const earlier = await lengthMs();
  await until('more video', async () => (await lengthMs()) > earlier + 2000);
}

async function survives(fault, channel) {
  await channel.live(1);
  await fault.hit();
  await grows(channel);
}

function encode(t, url) {
  const encoder = send(clip, url);
  t.after(() => encoder.kill('SIGKILL'));
}

async function sendWhip(t, { key }) {
  const sender = await until('an answer', () => WhipSender.start(film, node.whip, key));
  t.after(() => sender.close());
}

const record = async (channel) => channel.published(await channel.send(readFileSync(clip)));

async function failsClearly(fault, path, body, headers) {
  const put = () => new Person(cluster).askOf(node, 'PUT', path, body, headers);
  const { status, message } = await fault.during(put);
  assert.match(`${status} ${message}`, /^503 .*try again/);
  const again = await put();
  assert.ok(again.status < 300, again.message);
}

const imageAt =
  (path) =>
  (fault, { name, login }) =>
    failsClearly(fault, path.replace('NAME', name), image, login);

const scenarios = {
  worker(fault, channel, t) {
    encode(t, `${node.rtmp}/${channel.key}`);
    return survives(fault, channel);
  },
  async srt(fault, channel, t) {
    await fault.hit();
    encode(t, `${node.srt}?streamid=${channel.key}&connect_timeout=60000`);
    await channel.live(1);
  },
  async whip(fault, channel, t) {
    await fault.hit();
    await sendWhip(t, channel);
    await channel.live(1);
  },
  async pull(fault, channel, t) {
    const camera = await Camera.start(footage(1));
    t.after(() => camera.close());
    await channel.must('PUT', '/pull', { address: camera.url });
    await survives(fault, channel);
    await channel.must('DELETE', '/pull');
  },
  async splice(fault, channel) {
    const loop = loopOf([await record(channel)], { record: true });
    const { id } = await channel.must('POST', '/schedule', loop);
    await survives(fault, channel);
    await channel.must('DELETE', `/schedule/${id}`);
  },
  async sound(fault, channel, t) {
    const target = await newChannel();
    await channel.must('POST', '/restream', { server: node.rtmp, key: target.key });
    await sendWhip(t, channel);
    await survives(fault, target);
    await until('a new converter', () => signalAll('sound', 0));
  },
  mp4: (fault, channel) =>
    fault.during(async () => channel.exported((await record(channel)).broadcast)),
  convert: (fault, channel) => fault.during(() => record(channel)),
  async hasher(fault) {
    await until('the hasher', () => signalAll('hasher', 'SIGSTOP'));
    const waiting = [logIn(), logIn()];
    await fault.hit();
    for (const { status } of await Promise.all(waiting)) assert.equal(status, 200);
  },
  async captions(fault, channel) {
    const { broadcast } = await record(channel);
    const path = `/api/channels/${channel.name}/broadcasts/${broadcast}/captions/en`;
    const file = Buffer.from('WEBVTT\n\n00:00.000 --> 00:01.000\nHello\n');
    await failsClearly(fault, path, file, channel.login);
  },
  async utterances(fault, channel, t) {
    const sentences = SENTENCES.slice(1, 2);
    const { path } = await speechFilm(join(cluster.dir, 'speech.mp4'), { sentences });
    await channel.must('POST', '', { language: 'en' });
    await channel.must('PUT', '/settings', { auto_captions: 'live' });
    const encoder = sendFilm(path, `${node.rtmp}/${channel.key}`, { loops: true });
    t.after(() => encoder.kill());
    await survives(fault, channel);
    const earlier = speech.requests.length;
    await until('more speech', () => speech.requests.length > earlier);
    await channel.must('PUT', '/settings', { auto_captions: 'off' });
    await until('its end', () => !signalAll('utterances', 0));
  },
  logo: (fault) =>
    failsClearly(fault, '/api/admin/site/logo', image, { 'x-weir-secret': cluster.secret }),
  picture: imageAt('/api/me/picture'),
  emote: imageAt('/api/channels/NAME/emotes/wave'),
  banner: imageAt('/api/channels/NAME/artwork/banner'),
  avatar: imageAt('/api/channels/NAME/artwork/avatar'),
  'alert-image': imageAt('/api/channels/NAME/alerts/images/follow'),
  'alert-sound': (fault, { name, login }) =>
    failsClearly(fault, `/api/channels/${name}/alerts/sounds/follow`, tone(1), login),
  'offline-picture': imageAt('/api/channels/NAME/artwork/offline'),
};

test('each kind of child has a scenario', () => {
  assert.deepEqual(Object.keys(scenarios).sort(), [...KINDS].sort());
});

for (const kind of KINDS) {
  for (const signal of ['SIGSTOP', 'SIGKILL']) {
    test(`${signal} to weir ${kind}`, async (t) => {
      await scenarios[kind](new Fault(kind, signal), await newChannel(), t);
    });
  }
}

test('a node reports a hasher that keeps failing, until it works again', async (t) => {
  const problem = async () => {
    const { nodes } = await cluster.admin('GET', '/api/admin/nodes');
    return nodes[0].problems?.find(({ kind }) => kind === 'process');
  };
  const killer = setInterval(() => signalAll('hasher', 'SIGKILL'), 2);
  t.after(() => clearInterval(killer));
  await until('a refusal', async () => (await logIn()).status === 503);
  assert.match((await until('the problem', problem)).text, /password log-ins fail/);
  const status = () => cluster.cli('cluster', 'status').catch((error) => error);
  await until('the status', async () => /hasher/.test((await status()).stdout));
  clearInterval(killer);
  await until('the recovery', async () => !(await problem()));
  assert.equal((await logIn()).status, 200);
  assert.match(cluster.nodes[0].logTail(2000), / hasher_exited status=0 signal=9/);
});
