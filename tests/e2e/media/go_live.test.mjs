// What the page "Go live" shows about servers and encoders.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs } from '../lib/browser.mjs';
import { fakeClock } from '../lib/clock.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { makeClip, send } from '../lib/inputs.mjs';
import { studio } from '../lib/recording.mjs';

const REQUEST = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2';
let cluster, node, channel;

function certify(cwd, name, more = '', shift = '+0d') {
  const command = `${REQUEST} -subj /CN=${name.at(0)} -keyout ${name}.key -out ${name}.pem ${more}`;
  const env = { ...process.env, ...fakeClock({ FAKETIME: shift }) };
  execFileSync('openssl', command.trim().split(' '), { cwd, env, stdio: 'pipe' });
}

before(async () => {
  const prepare = (one) => {
    certify(one.dir, 'known');
    certify(one.dir, 'unknown');
    one.env = { SSL_CERT_FILE: join(one.dir, 'known.pem') };
  };
  cluster = await Cluster.start('media.ladder = none', undefined, 1, { https: true, prepare });
  [node] = cluster.nodes;
  channel = await studio(cluster, 'mara');
});
after(() => cluster?.stop());

test('the page has both servers, reports a second encoder, and lifts a hold', async (t) => {
  const clip = await makeClip(join(cluster.dir, 'clip.mp4'));
  const browser = await launch();
  const page = await openAs(t, browser, node, channel.owner, '/-/go-live');
  t.after(() => browser.close());
  const valueOf = (name) => page.getByRole('textbox', { name, exact: true }).inputValue();
  assert.equal(await valueOf('Server'), node.rtmp);
  await page.getByText('Encrypted server').first().click();
  assert.equal(await valueOf('Encrypted server'), node.rtmps);

  const start = () => send(clip, `${node.rtmp}/${channel.key}`);
  const encoders = [start(), start()];
  await page.getByText('A second encoder uses your stream key').waitFor();
  await channel.must('POST', '/end');
  await Promise.all(encoders.map((encoder) => encoder.ended));
  const allow = page.getByRole('button', { name: 'Allow streaming again' });
  await allow.waitFor();
  assert.equal(await page.getByText('Start Streaming” in OBS. It appears').count(), 0);
  await page.setViewportSize({ width: 390, height: 844 });
  const below = await allow.evaluate((e) => e.getBoundingClientRect().bottom + window.scrollY);
  assert.ok(below < 844, "it is on a phone's first screen");
  await inspect(page, 'hold');
  await allow.click();
  await allow.waitFor({ state: 'detached' });
  const again = start();
  await channel.live(1);
  again.kill();
});

test('RTMPS comes first only with a certificate that encoders accept', async () => {
  const offers = async (servers, { by = 'known', name = 'IP:127.0.0.1', shift } = {}) => {
    const more = `-CA ${by}.pem -CAkey ${by}.key -addext subjectAltName=${name}`;
    certify(node.dir, 'data/https/cert', more, shift);
    node.process.kill('SIGHUP');
    const shown = async () => (await node.json('/api/site')).servers;
    await until(servers[0], async () => (await shown())[0] === servers[0]);
    assert.deepEqual(await shown(), servers);
    const settings = await channel.must('GET', '/stream-settings');
    assert.equal(new URL(settings.backup_server).protocol, new URL(servers[0]).protocol);
  };
  for (const flaw of [{ by: 'unknown' }, { name: 'DNS:other.example.org' }, { shift: '-3d' }]) {
    await offers([node.rtmps, node.rtmp]);
    await offers([node.rtmp, node.rtmps], flaw);
  }
});
