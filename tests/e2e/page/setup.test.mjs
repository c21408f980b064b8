// `weir init`, and the link for the first operator.
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, statSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { inspect, launch, openAs } from '../lib/browser.mjs';
import { Child } from '../lib/child.mjs';
import { until, weir } from '../lib/cluster.mjs';
import { Machine } from '../lib/setup.mjs';
import { publish } from '../lib/stream.mjs';

const password = 'correct horse';

async function post(machine, path, body, headers = {}) {
  const options = { method: 'POST', body: JSON.stringify(body), headers };
  const answer = await fetch(machine.http + path, options);
  return { status: answer.status, ...(await answer.json()) };
}

test('the link of weir init leads to an operator with a stream key, once', async (t) => {
  const m = await Machine.create(t);
  const mistyped = await m.setUp('init', '--proxy', '10.0.0');
  assert.match(mistyped.err, /no site was created/);
  const { code, out, err } = await m.setUp('init', '--url', `127.0.0.1:${m.ports.http}/`);
  assert.equal(code, 0, err);
  const link = out.trim();
  assert.match(link, new RegExp(`^${m.http}/-/setup#[\\w-]{32}$`));
  assert.equal((await m.cli(['user', 'setup-link'])).out, out);
  await until('the link in the log', () => m.read('weir.log').includes(`url=${link}\n`));

  const browser = await launch();
  t.after(() => browser.close());
  const path = link.slice(m.http.length);
  const page = await openAs(t, browser, m, undefined, `${path}.`);
  await page.getByLabel('User name').fill('Ada');
  await page.getByLabel('Password', { exact: true }).fill(password);
  await page.getByRole('radio', { name: 'Community' }).check();
  await inspect(page, 'setup');
  await page.getByRole('button', { name: 'Sign up' }).click();
  await page.getByRole('link', { name: 'To the studio' }).click();
  await page.use('Create a stream key');
  const key = await page.getByLabel('Stream key', { exact: true }).inputValue();
  const server = await page.getByLabel('Server', { exact: true }).inputValue();
  const me = await page.evaluate(async () => (await fetch('/api/me')).json());
  assert.deepEqual([me.user, me.role, me.channels], ['ada', 'operator', ['ada']]);
  const encoder = publish(`${server}/${key}`, undefined, 'testsrc2=size=160x90:rate=30');
  await page.waitForFunction(() => globalThis.document.querySelector('video')?.currentTime > 0);
  await encoder.stop();

  await page.goto(link);
  await page.getByText('the link no longer works').waitFor();
  const again = await m.cli(['user', 'setup-link']);
  assert.deepEqual([again.code, again.out], [1, '']);
  assert.match(again.err, /weir user role NAME operator/);

  const before = m.read('weir.conf');
  assert.match((await m.setUp('init')).err, /weir\.conf exists, so nothing was changed/);
  assert.equal(m.read('weir.conf'), before);
});

test('a new site takes a password at once, and admits one of several with the link', async (t) => {
  const m = await Machine.create(t);
  assert.equal((await m.setUp('init', '--no-start')).code, 0);
  const secret = { 'X-Weir-Secret': /^cluster.secret = (.*)$/m.exec(m.read('weir.conf'))[1] };
  const node = new Child(weir, ['node', '--config', m.config]);
  const create = () => post(m, '/api/admin/users', { name: 'early' }, secret);
  await until('a user', async () => [201, 409].includes((await create()).status), 60_000, 5);
  const role = { method: 'PUT', body: '{"role":"staff"}', headers: secret };
  const early = await Promise.all([
    fetch(`${m.http}/api/admin/users/early/role`, role),
    post(m, '/api/admin/users/early/password', { password }, secret),
  ]);
  assert.ok(
    early.every(({ status }) => status === 200),
    JSON.stringify(early),
  );

  const [, code] = await until('the link', () => /first_operator_link .*#(\S+)/.exec(node.err));
  const signUp = (name, given) => post(m, '/api/signup', { name, password, setup_code: given });
  assert.equal((await signUp('eve', code.slice(1))).error, 'setup_code');
  const answers = await Promise.all(['ann', 'bob', 'cleo'].map((name) => signUp(name, code)));
  assert.deepEqual(answers.map(({ status }) => status).sort(), [201, 403, 403]);
  const { user: winner } = answers.find(({ status }) => status === 201);
  const { users } = JSON.parse((await m.cli(['user', 'list', '--json'])).out);
  assert.deepEqual(
    users.map(({ name }) => name),
    [winner, 'early'],
  );
});

test('weir init asks on a terminal, and writes files that others cannot read', async (t) => {
  const m = await Machine.create(t);
  const command = [weir, 'init', '--no-start', '--config', m.config].join(' ');
  const child = new Child('script', ['-qec', command, '/dev/null'], { stdio: 'pipe' });
  await until('the question', () => child.out.includes('Address ['));
  child.stdin.write('two words\n');
  await until('the refusal', () => child.out.includes("is not a site's address"));
  child.stdin.write(' Live.Example.org/ \n');
  await until('the answer is accepted', () => child.out.includes('Wrote '));
  assert.equal((await child.ended).code, 0, child.out);
  const config = m.read('weir.conf');
  assert.match(config, /^site.url = https:\/\/live.example.org$/m);
  assert.match(config, / https=live.example.org:443 rtmps=live.example.org:1936 /m);
  assert.match(config, / whip=live.example.org:1945$/m);
  const secrets = [...config.matchAll(/^(?:cluster.secret|accounts.key) = (\w{48})$/gm)];
  assert.equal(new Set(secrets.map(([, value]) => value)).size, 2);
  for (const name of ['weir.conf', 'data', 'tls', 'tls/ca.key', 'tls/n1.key']) {
    assert.equal(statSync(join(m.dir, name)).mode & 0o077, 0, name);
  }
});

test('weir init warns of plain HTTP at a public name, and of a foreign address', async (t) => {
  const warnings = [
    ['live.example.org:8443', /passwords travel unencrypted/],
    ['192.0.2.7', /192.0.2.7 is not an address of this machine/],
  ];
  for (const [url, warning] of warnings) {
    const m = await Machine.create(t);
    const { code, err } = await m.setUp('init', '--no-start', '--url', url);
    assert.equal(code, 0, err);
    assert.match(err, warning);
  }
});

test('weir init writes nothing after bad input, a port in use or beside old data', async (t) => {
  const m = await Machine.create(t);
  const server = createServer().listen(m.ports.rtmp, '127.0.0.1');
  t.after(() => server.close());
  const refusals = [
    [['--url', 'https://example.org/live'], /not a site's address/],
    [['--host', '0.0.0.0'], /no name or address to connect to/],
    [['--name', '../x'], /--name: expected/],
    [['--port', 'web=80'], /--port: expected/],
    [['--url', 'box.lan', '--port', `rtmp=${m.ports.http}`], /would both use port/],
    [['--set', 'accounts.signup=maybe'], /accounts.signup: .*expected/],
    [['--set', 'a=b\nnode.data=/'], /on one line/],
    [[], /choose another one with --port rtmp=PORT/],
  ];
  for (const [args, message] of refusals) {
    const { code, err } = await m.setUp('init', ...args);
    assert.notEqual(code, 0);
    assert.match(err, message);
    assert.deepEqual(readdirSync(m.dir), []);
  }
  mkdirSync(join(m.dir, 'data/log'), { recursive: true });
  assert.match((await m.setUp('init', '--no-start')).err, /has the data of a node/);
  assert.ok(!existsSync(m.config));
});
