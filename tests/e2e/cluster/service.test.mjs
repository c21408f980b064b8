// A node as a service: commands of root, a reload, and the address from `weir init`. Needs root.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFileSync, chownSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Child } from '../lib/child.mjs';
import { until, weir } from '../lib/cluster.mjs';
import { Machine } from '../lib/setup.mjs';

async function createSite(t, ...options) {
  const machine = await Machine.create(t);
  const { code, err } = await machine.setUp('init', '--no-start', ...options);
  assert.equal(code, 0, err);
  return machine;
}

async function start(machine) {
  const node = new Child(weir, ['node', '--config', machine.config]);
  await until('the node', async () => (await fetch(`${machine.http}/readyz`)).ok);
  return node;
}

test("root's commands leave no file of root, and the doctor finds one", async (t) => {
  const machine = await createSite(t);
  const at = (name) => join(machine.dir, name);
  execFileSync('chown', ['-R', 'nobody', machine.dir]);
  for (const name of ['tls/n1.pem', 'tls/n1.key']) rmSync(at(name));
  assert.equal((await machine.cli(['cluster', 'certs', at('tls')])).code, 0);
  await start(machine);
  const order = ['https', 'a.test', '--acme', `${machine.http}/healthz`, '--dir', at('data/acme')];
  assert.match((await machine.cli(order)).err, /not the directory/);
  await machine.stop();
  assert.match((await machine.cli(['cluster', 'recover'], 'yes\n')).out, /^Recovered/m);
  assert.equal(execFileSync('find', [machine.dir, '-user', 'root']).toString(), '');

  chownSync(at('data/acme/private/key.pem'), 0, 0);
  assert.match((await machine.cli(['doctor', 'certificates'])).out, /^problem .*private\/key.pem/m);
});

test('a reload names the changed options, and a file that would not start', async (t) => {
  const machine = await createSite(t);
  const node = await start(machine);
  async function reloadWith(lines, event) {
    appendFileSync(machine.config, lines);
    process.kill(Number(machine.read('data/lock')), 'SIGHUP');
    await until(event, () => node.err.includes(event));
  }
  await reloadWith(
    'accounts.signup = open\nsite.url = http://a.test\nlisten.irc = :1\n',
    'tls_reloaded',
  );
  await reloadWith('nonsense\n', 'configuration_unusable');
  const changed = node.err.match(/(?<=restart_needed changed_option=).*/g);
  assert.deepEqual(changed.sort(), ['accounts.signup', 'listen.irc', 'site.url']);
});

test("the site's address follows --port, unless it names a port or a proxy serves it", async (t) => {
  const cases = [
    ['127.0.0.1 --port http=81', 'http://127.0.0.1:81'],
    ['http://[::1] --port http=81', 'http://[::1]:81'],
    ['https://localhost --port https=444', 'https://localhost:444'],
    ['https://localhost:443 --port https=444', 'https://localhost'],
    ['https://localhost --proxy 127.0.0.1', 'https://localhost'],
  ];
  for (const [words, url] of cases) {
    const machine = await createSite(t, '--url', ...words.split(' '));
    assert.equal(/^site.url = (.*)/m.exec(machine.read('weir.conf'))[1], url);
  }
});
