// A listen address means the same for SRT as for RTMP. Needs root.
import assert from 'node:assert/strict';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { makeClip, send } from '../lib/inputs.mjs';
import { RoutedMachines, settings } from './routed_machines.mjs';

const SECOND = '10.66.1.77';
const SECOND6 = '2001:db8:1::77';
let machines, machine, clip;

async function streams(t, name, host) {
  const key = await machine.channel(name);
  const encoder = send(clip, `srt://${host}:1935?connect_timeout=30000&streamid=${key}`);
  t.after(() => encoder.kill());
  await machine.plays(name);
  return encoder;
}

async function restartOn(host) {
  await machine.start({
    WEIR_LISTEN_RTMP: `${host}:1935`,
    WEIR_LISTEN_SRT: `${host}:1935`,
    WEIR_LISTEN_WHIP: `${host}:1945`,
  });
  await machine.serves('/readyz');
}

function boundHosts() {
  const sockets = machine.run('ss -Hlntu').matchAll(/(\S+):19[34]5 /g);
  return [...sockets].map(([, host]) => host);
}

describe('UDP addresses', () => {
  before(async () => {
    machines = new RoutedMachines();
    machine = machines.add();
    machine.run('echo 1 >/proc/sys/net/ipv6/bindv6only');
    clip = await makeClip(join(machines.dir, 'clip.ts'));
    const options = settings(
      `pull.hosts=10.66.1.1 2001:db8:1::/64`,
      `restream.hosts=[${machine.router6}]:9002`,
    );
    const url = `http://[${machine.address6}]:8080`;
    await machine.cli(
      'init',
      '--no-start',
      '--url',
      url,
      '--port',
      'srt=1935',
      '--host',
      '127.0.0.1',
      ...options,
    );
    await restartOn('*');
  });
  after(() => machines?.remove());

  it('SRT replies from each address, also from one that comes and goes', async (t) => {
    machine.run(`ip address add ${SECOND}/32 dev eth0`);
    machine.run(`ip address add ${SECOND6}/64 dev eth0 nodad`);
    const [floating, ...others] = await Promise.all([
      streams(t, 'second', SECOND),
      streams(t, 'first', machine.address),
      streams(t, 'first6', `[${machine.address6}]`),
      streams(t, 'second6', `[${SECOND6}]`),
    ]);
    machine.run(`ip address delete ${SECOND}/32 dev eth0`);
    await floating.ended;
    machine.run(`ip address add ${SECOND}/32 dev eth0`);
    await streams(t, 'returned', SECOND);
    for (const encoder of others) assert.equal(encoder.process.exitCode, null, encoder.err);
    assert.doesNotMatch(machine.node.err, /srt_process_failed/);
  });

  it('SRT replies from a link-local address', async (t) => {
    for (const host of ['fe80::77', 'fe80::78']) {
      machine.run(`ip address add ${host}/64 dev eth0 nodad`);
    }
    await streams(t, 'link1', `[fe80::77%${machine.device}]`);
    await streams(t, 'link2', `[fe80::78%${machine.device}]`);
    assert.doesNotMatch(machine.node.err, /srt_process_failed/);
  });

  it('a wrong key is counted for the same peer as over TCP', async () => {
    await send(clip, `srt://${machine.address}:1935?streamid=wrong`).ended;
    await until('the refusal', () => /srt.*peer=10\.66\.1\.1:/.test(machine.node.err));
    assert.match(machine.node.err, /peer=\[2001:db8:1::1\]:/);
    assert.doesNotMatch(machine.node.err, /::ffff:/);
  });

  it('printed URLs have brackets', async () => {
    const { out } = await machine.cli('channel', 'settings', 'first');
    for (const url of ['srt://HOST:1935', 'rtmp://HOST:1935/backup', 'http://HOST:8080/whip']) {
      assert.ok(out.includes(url.replace('HOST', `[${machine.address6}]`)), out);
    }
  });

  it('sources and restream targets may listen only on IPv6', async (t) => {
    machines.resolve({ 'camera.test': ['10.66.1.1', machine.router6] });
    const pull = async (name, host, port) => {
      const source = send(clip, `srt://[${machine.router6}]:${port}?mode=listener`);
      t.after(() => source.kill());
      await machine.channel(name);
      await machine.cli('channel', 'pull', name, `srt://${host}:${port}`);
      await machine.plays(name);
    };
    await Promise.all([
      pull('numeric', `[${machine.router6}]`, 9000),
      pull('named', 'camera.test', 9001),
    ]);
    let isCalled = false;
    const target = createServer((socket) => {
      isCalled = true;
      socket.destroy();
    }).listen(9002, machine.router6);
    t.after(() => target.close());
    await machine.cli('channel', 'restream', 'named', `rtmp://[${machine.router6}]:9002/live/key`);
    await until('the restream', () => isCalled);
  });

  it('TCP and UDP bind the same addresses', async (t) => {
    machines.resolve({ 'several.test': ['10.66.1.3', SECOND6, SECOND] });
    const forms = [
      ['[::]', '*'],
      ['several.test', SECOND],
      ['0.0.0.0', '0.0.0.0'],
    ];
    for (const [i, [host, bound]] of forms.entries()) {
      await restartOn(host);
      assert.deepEqual(boundHosts(), [bound, bound, bound, bound]);
      await streams(t, `form${i}`, SECOND);
    }
  });

  it('the wildcard works where IPv6 is switched off', async (t) => {
    machine.run('echo 1 >/proc/sys/net/ipv6/conf/all/disable_ipv6');
    await restartOn('*');
    await streams(t, 'without6', SECOND);
  });
});
