// A mail server on another address, with a log-in and a self-signed certificate; links in mails.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fakeClock } from '../lib/clock.mjs';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { allLogs, restartAll } from '../lib/homes.mjs';
import { counted, total } from '../lib/metrics.mjs';
import { Mailbox } from '../lib/people.mjs';
import { join as signUp } from '../lib/site.mjs';
import { publish } from '../lib/stream.mjs';

const HOST = '127.0.0.2';
const SITE = 'https://live.example.org';
const LOGIN = { username: 'weir@example.org', password: 'a/b?c@d:e' };

const dir = mkdtempSync(join(tmpdir(), 'weir-mail-'));
const [key, cert] = [join(dir, 'key.pem'), join(dir, 'cert.pem')];
const logins = [];
let cluster, node, port, mailbox, encoder, vera;

async function startMailServer(options) {
  await mailbox?.close();
  const onAuth = ({ username, password }, session, done) => {
    logins.push({ username, password, secure: session.secure });
    done(null, { user: username });
  };
  mailbox = await Mailbox.open(port, { host: HOST, authOptional: false, onAuth, ...options });
}

before(async () => {
  const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=mail';
  const rest = ['-addext', `subjectAltName=IP:${HOST}`, '-keyout', key, '-out', cert];
  execFileSync('openssl', [...request.split(' '), ...rest], { stdio: 'ignore' });
  [port] = await freePorts(1);
  const config = `accounts.signup = open
site.url = HTTPS://Live.Example.org/
mail.server = smtp://${LOGIN.username}:${LOGIN.password}@${HOST}:${port}
mail.ca = ${cert}
mail.from = River TV <weir@example.org>`;
  cluster = await Cluster.start(config, undefined, 1);
  [node] = cluster.nodes;
});

after(async () => {
  await encoder?.stop();
  await cluster?.stop();
  await mailbox?.close();
  rmSync(dir, { recursive: true });
});

test('the password waits until the server has TLS, and then the mail arrives', async () => {
  await startMailServer({ allowInsecureAuth: true });
  vera = await signUp(cluster, 'vera', 'vera@example.org');
  await until('a refusal', () => /mail_waits .*STARTTLS/.test(allLogs(cluster)));
  assert.deepEqual(logins, []);
  await counted(cluster, 'weir_mails_total{result="deferred"}');

  await startMailServer({ disabledCommands: [], key: readFileSync(key), cert: readFileSync(cert) });
  const code = await mailbox.code('vera@example.org', 'verify');
  assert.deepEqual(logins, [{ ...LOGIN, secure: true }]);
  await vera.must('POST', '/api/verify', { code });
});

test('links begin with site.url, and message ids have the domain of the sender', async () => {
  const [{ text }] = mailbox.mails;
  assert.ok(text.includes(`${SITE}/-/verify?code=`), text);
  assert.match(text, /^From: River TV <weir@example\.org>/m);
  assert.match(text, /^Message-ID: <\w+@example\.org>/m);
  const page = await (await node.get('/')).text();
  assert.ok(page.includes(`<link rel="canonical" href="${SITE}/">`), page);
});

test('one click stops the mails about live channels, without a log-in', async () => {
  const channel = await cluster.channel('river');
  await vera.must('PUT', '/api/me/notifications', { live_email: true });
  await vera.must('PUT', '/api/channels/river/follow');
  encoder = publish(`${node.rtmp}/${channel.key}`, undefined, 'testsrc2=size=160x90:rate=15');
  const { text } = await until('the mail', () => mailbox.mails.find((m) => /is live/.test(m.text)));
  assert.match(text, /^List-Unsubscribe-Post: List-Unsubscribe=One-Click\r$/m);
  const path = /^List-Unsubscribe: <(.*)>/m.exec(text)[1].replace(SITE, '');
  const body = new URLSearchParams({ 'List-Unsubscribe': 'One-Click' });
  const settings = () => vera.must('GET', '/api/me/notifications');

  const opened = await node.fetch(path, { redirect: 'manual' });
  assert.equal(opened.headers.get('location'), '/-/account/notifications');
  const forged = await node.fetch(path.replace('=vera.', '=river.'), { method: 'POST', body });
  assert.equal(forged.status, 400);
  assert.equal((await settings()).live_email, true);

  assert.equal((await node.fetch(path, { method: 'POST', body })).status, 200);
  const { live_email: mail, live_push: push } = await settings();
  assert.deepEqual({ mail, push }, { mail: false, push: true });
});

test('a mail that has waited for three days is given up, and counted', async () => {
  await encoder.stop();
  await startMailServer({ allowInsecureAuth: true });
  const deferred = 'weir_mails_total{result="deferred"}';
  const earlier = await total(cluster, deferred);
  await signUp(cluster, 'ben', 'ben@example.org');
  await counted(cluster, deferred, earlier);
  await restartAll(cluster, { env: fakeClock({ FAKETIME: '+4d' }) });
  await counted(cluster, 'weir_mails_total{result="dropped"}', 0, 180_000);
});
