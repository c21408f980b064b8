// `weir doctor`: each finding, by causing it. First without a node, then in a cluster.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { startBucket } from '../lib/bucket.mjs';
import { Child } from '../lib/child.mjs';
import { fakeClock } from '../lib/clock.mjs';
import { Cluster, freePorts, until, weir } from '../lib/cluster.mjs';
import { Disk } from '../lib/disk.mjs';
import { Mailbox } from '../lib/people.mjs';
import { FakeStripe } from '../lib/stripe.mjs';

const NOBODY = 65534;
const SECRET = 'the-secret-of-the-cluster';
const PASSWORD = 'mail/pass@word';
const STRIPE_KEY = 'sk_live_doctor';
const secrets = [SECRET, PASSWORD, encodeURIComponent(PASSWORD), STRIPE_KEY, 'a/secret+key'];

const dir = fs.mkdtempSync(join(tmpdir(), 'weir-doctor-'));
fs.chmodSync(dir, 0o755);
after(() => fs.rmSync(dir, { recursive: true }));
const [peer, broker, http, rtmp, https, service] = await freePorts(6);

function write(name, text, mode = 0o600) {
  const path = join(dir, name);
  fs.rmSync(path, { force: true });
  fs.writeFileSync(path, text, { mode });
  return path;
}

/** The configuration of one node that does not run. */
function stopped(extra = '', { host = '127.0.0.1', data = join(dir, 'data'), words = '' } = {}) {
  const ports = Object.entries({ peer, broker, http, rtmp });
  const addresses = ports.map(([name, port]) => `${name}=${host}:${port}`).join(' ');
  const text = `node.name = n1
node.data = ${data}
cluster.secret = ${SECRET}
cluster.node = n1 id=1 ${addresses} ${words}
${extra}\n`;
  return write('weir.conf', text);
}

/** `words` are the command's arguments. Checks what holds for every run. */
async function doctor(config, words, { wrapper = [], env = {}, stdio } = {}) {
  const args = ['doctor', '--json', '--config', config, '--timeout', '60000'];
  const program = stdio ? '/proc/self/fd/3' : weir;
  const [first, ...rest] = [...wrapper, program, ...args, ...words.split(' ').filter(Boolean)];
  const child = new Child(first, rest, { env: { ...process.env, ...env }, stdio });
  const { code } = await child.ended;
  assert.equal(child.err, '');
  for (const secret of secrets) assert.ok(!child.out.includes(secret), child.out);
  const { findings } = JSON.parse(child.out);
  for (const { status, remedy } of findings) assert.equal(Boolean(remedy), status !== 'good');
  const has = (status) => findings.some((finding) => finding.status === status);
  const withoutProblem = has('unknown') ? 4 : 0;
  assert.equal(code, has('problem') ? 3 : withoutProblem);
  return findings.map((f) => `${f.status} ${f.subject}: ${f.text} -> ${f.remedy ?? ''}`).join('\n');
}

async function finds(pattern, ...args) {
  const found = await doctor(...args);
  assert.match(found, new RegExp(pattern, 'm'));
  return found;
}

/** The program may be in a folder that this user can't enter. */
function asNobody() {
  const wrapper = ['setpriv', `--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups'];
  return { wrapper, stdio: ['ignore', 'pipe', 'pipe', fs.openSync(weir)] };
}

function withMounts(mounts) {
  return { wrapper: ['unshare', '-m', 'sh', '-ec', `${mounts.join('; ')}; exec "$@"`, 'sh'] };
}

/** The command sees these files in /etc, and so asks no name server of this machine. */
function withNames(hosts, server) {
  const files = {
    hosts,
    'nsswitch.conf': `passwd: files\nhosts: files ${server ? 'dns' : ''}\n`,
    'resolv.conf': `nameserver ${server ?? '127.0.0.1'}\noptions timeout:30\n`,
  };
  const mounts = Object.entries(files).map(([name, text]) => {
    return `mount --bind ${write(name, text, 0o644)} /etc/${name}`;
  });
  return withMounts(mounts);
}

async function listen(t, server, port) {
  await once(server.listen(port, '127.0.0.1'), 'listening');
  t.after(() => server.close());
}

function selfSigned(name, altName, days) {
  const [key, cert] = [join(dir, `${name}.key`), join(dir, `${name}.pem`)];
  const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=${name}`;
  const rest = `-days ${days} -addext subjectAltName=${altName}`;
  const args = [...`${request} ${rest}`.split(' '), '-keyout', key, '-out', cert];
  execFileSync('openssl', args, { stdio: 'ignore' });
  return { key, cert };
}

describe('without a node', () => {
  test('what is not configured is not good, and nothing is created', async () => {
    const config = stopped();
    const before = fs.readdirSync(dir);
    const found = await doctor(config, '');
    for (const subject of 'dns certificates site mail sso payments bucket speech'.split(' ')) {
      assert.match(found, new RegExp(`^unused ${subject}:`, 'm'));
    }
    assert.match(found, /^good config: node n1 accepts/m);
    assert.match(found, /^warning cluster: n1, .* does not run -> Start it/m);
    assert.match(found, new RegExp(`^good ports: free for n1: peer ${peer}, `, 'm'));
    assert.match(found, /^\w+ clocks: .*(synchronised|time service)/m);
    assert.match(found, /^\w+ disk: .*an fsync takes [\d.]+ ms/m);
    assert.match(found, /^unknown backup: no node says/m);
    assert.deepEqual(fs.readdirSync(dir), before);
  });

  test('an instance is checked with its own name, ports and service', async () => {
    const [first] = await freePorts(10);
    const instance = `--instance 2 --port-base ${first - 20}`;
    const found = await doctor(stopped(), `config cluster ports ${instance}`);
    assert.match(found, /^good config: node n1-2 accepts/m);
    assert.match(found, /^warning cluster: n1-2, .* does not run -> .*systemctl start weir@2`/m);
    assert.match(found, new RegExp(`^good ports: free for n1-2: http ${first + 2}, `, 'm'));
    await finds(/^problem config: --port-base: /, stopped(), '--instance 2 --port-base 65530');
  });

  test('the text has remedies and a summary; wrong usage is refused', async () => {
    const child = new Child(weir, ['doctor', 'Mail', '--config', stopped()]);
    assert.equal((await child.ended).code, 0);
    assert.match(child.out, /^unused +mail +no mail is sent\n +-> For .*\n\nproblems: 0, /);
    const wrong = [['mails'], ['--mail-to', 'a@b\r\nDATA'], ['--user', '?'], ['--timeout', '0']];
    for (const words of wrong) {
      const refused = new Child(weir, ['doctor', ...words, '--config', stopped()]);
      assert.equal((await refused.ended).code, 2, words.join(' '));
    }
  });

  test('config: errors, warnings and rights', async () => {
    await finds(/^problem config: .*No such file.* -> .*--config/, join(dir, 'none'), '');
    await finds(/^problem config: .*weir.conf:5: /, stopped('log.shards = many'), '');
    await finds(/^problem config: http.trusted/, stopped('http.trusted_proxies = x'), 'config');
    await finds(/^warning config: mail.from: /, stopped('mail.from = weir'), 'config');
    await finds(/^unknown config: .* -> Run .* as root/, stopped(), '', asNobody());

    const data = join(dir, 'owned');
    fs.mkdirSync(join(data, 'views'), { recursive: true });
    const config = stopped('', { data });
    await finds(/^problem config: the user nobody can't read/, config, 'config --user nobody');
    fs.chmodSync(config, 0o644);
    await finds(/^warning config: every user may read/, config, 'config');
    fs.chownSync(data, NOBODY, NOBODY);
    for (const options of [{}, asNobody()]) {
      await finds(/^problem config: .*can't change .*views.* nobody/, config, 'config', options);
    }
  });

  test('a secret in the wrong place is not printed', async () => {
    await finds(
      /weir.conf:5: 'accounts.key ...': expected name/,
      stopped(`accounts.key ${SECRET}`),
      '',
    );
    await finds(/site.url: 'https:..\.\.\.@/, stopped(`site.url = https://a:${PASSWORD}@b/c`), '');
    const stripe = `payments.provider = stripe
payments.prices = eur 499 999 2499
payments.url = http://127.0.0.1:${service}
payments.key = ${STRIPE_KEY}`;
    await finds(/^problem payments: payments.key: sk_live_\.\.\./, stopped(stripe), '');

    for (const mode of [['--check'], []]) {
      const node = new Child(weir, ['node', '--config', stopped(stripe), ...mode]);
      assert.notEqual((await node.ended).code, 0);
      assert.match(node.err, /payments.key: sk_live_\.\.\. No such file/);
      assert.ok(!node.err.includes(STRIPE_KEY), node.err);
    }
  });

  test('a wrong variable is not taken for a missing file', async () => {
    const env = { WEIR_CHAT_RATE_MS: 'soon' };
    const options = { env, ...withMounts(['mount -t tmpfs none /etc']) };
    await finds(/WEIR_CHAT_RATE_MS: .* -> Correct it/, '/etc/weir/weir.conf', '', options);
  });

  test('the form of a URL in a message is not taken for a secret', async () => {
    const form = /expected smtp:..host:port or smtps:..user:password@host/;
    await finds(form, stopped('mail.server = imap://localhost'), 'config');
  });

  test('a URL in a list of hosts gets a warning', async () => {
    for (const option of ['push.hosts', 'restream.hosts', 'webhooks.hosts']) {
      const config = stopped(`${option} = bot.lan https://bot.lan/${SECRET} bot.lan:99999`);
      const found = await finds(new RegExp(`^warning config: ${option}: `), config, 'config');
      const ignored = [...found.matchAll(/'(\S+)' is ignored/g)].map(([, entry]) => entry);
      assert.deepEqual(ignored, ['https://bot.lan', 'bot.lan:99999']);
    }
  });

  test('--check names the option for a host of another machine', async () => {
    const config = stopped('', { words: 'srt=192.0.2.1:1935' });
    const node = new Child(weir, ['node', '--config', config, '--check']);
    assert.equal((await node.ended).code, 0);
    assert.match(node.err, /listen on 192\.0\.2\.1: .* won't start .* listen\.srt = \*:1935/);
  });

  test('a node that does not give its state is not good', async (t) => {
    const answer = (req, res) => res.writeHead(req.url === '/readyz' ? 200 : 500).end();
    await listen(t, createHttpServer(answer), service);
    const ports = `peer=127.0.0.1:${https} broker=127.0.0.2:${https} rtmp=127.0.0.3:${https}`;
    const config = stopped(`cluster.node = n2 id=2 ${ports} http=127.0.0.1:${service}`);
    await finds(/^unknown cluster: n2 is ready, but .* status 500/, config, 'cluster');
  });

  test('ports: in use, of another machine, or only for root', async (t) => {
    await listen(t, createServer(), http);
    const udp = createSocket('udp4').bind(rtmp, '127.0.0.1');
    t.after(() => udp.close());
    await once(udp, 'listening');
    const config = stopped('listen.peer = 192.0.2.1:7101', { words: `srt=127.0.0.1:${rtmp}` });
    const found = await finds(/^problem ports: http .* is in use .* `ss -lptn/, config, 'ports');
    assert.match(found, /^problem ports: srt .* is in use/m);
    assert.match(found, /^problem ports: peer 192.0.2.1:7101 can't be opened.*listen.peer = \*/m);
    assert.match(found, /^good ports: free for n1: broker \d+, rtmp \d+ /m);

    fs.chmodSync(stopped('listen.http = 127.0.0.1:80'), 0o644);
    await finds(/^unknown ports: http 127.0.0.1:80: the user nobody/, config, 'ports', asNobody());
  });

  test('dns: missing names, loopback, and a name server that is silent', async (t) => {
    const other = 'peer=two.test:1 broker=two.test:2 http=two.test:3 rtmp=two.test:4';
    const extra = `tls.plain = yes
cluster.node = n2 id=2 ${other}
mail.server = smtp://weir:${PASSWORD}@mail.test:25`;
    const config = stopped(extra, { host: 'one.test' });
    const names = withNames('127.0.1.1 one.test\n192.0.2.2 two.test\n');
    const found = await finds(/^good dns: two.test is 192.0.2.2 /, config, 'dns', names);
    assert.match(found, /^problem dns: one.test is 127.0.1.1, so the node listens where/m);
    assert.match(found, /^problem dns: mail.test has no address -> Correct mail.server/m);

    const silent = createSocket('udp4').bind(53, '127.0.0.99');
    t.after(() => silent.close());
    await once(silent, 'listening');
    const waiting = withNames('', '127.0.0.99');
    await finds(/^unknown dns: no result .*resolv.conf/, config, 'dns --timeout 100', waiting);
  });

  test('certificates between nodes', async () => {
    execFileSync(weir, ['cluster', 'certs', join(dir, 'tls'), '--config', stopped()]);
    const tls = (key) => `tls.ca = ${dir}/tls/ca.pem
tls.cert = ${dir}/tls/n1.pem
tls.key = ${dir}/tls/${key}`;
    const check = (pattern, config, options) => finds(pattern, config, 'certificates', options);
    const inDays = (days) => ({ env: fakeClock({ FAKETIME: `+${days}d` }) });
    await check(/^good certificates: .*between nodes is valid for 36\d\d/, stopped(tls('n1.key')));
    await check(/^warning .*nodes expires in/, stopped(tls('n1.key')), inDays(3645));
    await check(/^problem .*expired -> .*cluster certs/, stopped(tls('n1.key')), inDays(3700));
    await check(
      /^problem .*refuse it for 127.0.0.2/,
      stopped(tls('n1.key'), { host: '127.0.0.2' }),
    );
    await check(/^problem .* belong together/, stopped(tls('client.key')));
    await check(/^warning .*not encrypted/, stopped('tls.plain = yes'));
  });

  test('a self-signed certificate without HTTPS', async () => {
    const withPort = (name, extra) => stopped(extra, { words: `${name}=127.0.0.1:${https}` });
    await finds(
      /Kafka's clients need a file/,
      withPort('kafka', 'kafka.tls = yes'),
      'certificates',
    );
    await finds(/^warning .*clients of RTMPS/, withPort('rtmps', ''), 'certificates');
  });

  test('certificates for viewers', async () => {
    const { key, cert } = selfSigned('site', 'DNS:live.test', 30);
    const files = `https.cert = ${cert}\nhttps.key = ${key}\n`;
    const check = (pattern, extra, days = 0) => {
      const config = stopped(extra, { words: `https=127.0.0.1:${https}` });
      const FAKETIME = days < 0 ? `${days}d` : `+${days}d`;
      return finds(pattern, config, 'certificates', { env: fakeClock({ FAKETIME }) });
    };
    await check(/^warning .*self-signed.* `weir https live.test`/, 'site.url = https://live.test');
    await check(/^good .*viewers is valid for \d\d more/, `${files}site.url = https://live.test`);
    await check(/^problem .* is not for other.test/, `${files}site.url = https://other.test`);
    await check(/^problem .*viewers is not yet valid.* clock shows/, files, -1);
    await check(/^good .*viewers is valid for/, files, 20);
    await check(/^warning .*viewers expires in/, files, 23);
    await check(/^problem .*viewers has expired -> Replace/, files, 31);
  });

  test('site: no answer, or that of another program', async (t) => {
    const config = stopped(`site.url = http://127.0.0.1:${service}`);
    await finds(/^unknown site: .* while the node is stopped/, config, 'site');
    const other = createHttpServer((_, answer) => answer.end('It works!'));
    await listen(t, other, service);
    await finds(/^problem site: .* not the answer of a working node/, config, 'site');
  });

  test('disk: small, slow, stuck, failing, and in memory', async (t) => {
    const data = join(dir, 'disk');
    const disk = Disk.make(join(dir, 'image'), data, 128);
    t.after(() => disk.close());
    const config = (media, log = 1) => {
      const limits = `log.free_mib_min = ${log}\nmedia.free_mib_min = ${media}`;
      return stopped(`${limits}\nmedia.part_ms = 200`, { data });
    };
    const found = await finds(/^problem disk: .* stores nothing/, config(500, 200), 'disk');
    assert.match(found, /^unknown disk: the speed was not measured/m);
    await finds(/^problem disk: .* below 500 MiB the node stores no video/, config(500), 'disk');
    await finds(/^warning disk: .* below 70 MiB/, config(70), 'disk');

    const delayed = (ms, when) => {
      const inject = `inject=fdatasync:delay_exit=${ms * 1000}:when=${when}`;
      const wrapper = ['strace', '-f', '-o', '/dev/null', '-e', 'fdatasync', '-e', inject];
      // The search for leaks traces the process, which can have only one tracer.
      return { wrapper, env: { ASAN_OPTIONS: 'detect_leaks=0' } };
    };
    await finds(/^(warning|problem) disk: .*slow.* SSD/, config(2), 'disk', delayed(250, '1'));
    const tooSlow = /^problem disk: too slow for live video to be recorded/;
    await finds(tooSlow, config(2), 'disk', delayed(1000, '1+'));
    assert.deepEqual(fs.readdirSync(data), ['lost+found']);

    const memory = stopped('', { data: disk.folder });
    await finds(/^warning disk: .* is in memory/, memory, 'disk');
    execFileSync('mount', ['-o', 'remount,nr_inodes=100', disk.folder]);
    await finds(/^warning disk: .* only \d+ more files/, memory, 'disk');
    execFileSync('mount', ['-o', 'remount,ro', data]);
    await finds(/^problem disk: can't write in .*Read-only/, config(2), 'disk');
    execFileSync('mount', ['-o', 'remount,rw', data]);
    disk.freeze();
    await finds(/^unknown disk: no result .* stuck/, config(2), 'disk --timeout 200');
  });

  test('limits', async () => {
    const limited = (...limits) => ({ wrapper: ['prlimit', ...limits] });
    const few = stopped('chat.connections_max = 10');
    await finds(/^good limits: .* may open 4200 files/, few, 'limits', limited('--nofile=64:4200'));
    await finds(/^warning limits: .* only 2000 files/, few, 'limits', limited('--nofile=2000'));
    const all = limited('--nofile=500', '--fsize=1000000', '--nproc=100');
    const found = await finds(/^problem limits: .* only 500 files/, few, 'limits', all);
    assert.match(found, /^problem limits: .* files of only 0 MiB/m);
    assert.match(found, /^warning limits: .* only 100 processes/m);
    const short = 'echo 128 >/proc/sys/net/core/somaxconn; exec "$@"';
    const wrapper = ['unshare', '-n', 'sh', '-ec', short, 'sh'];
    await finds(/^warning limits: only 128 new connections/, few, 'limits', { wrapper });
  });

  test('limits of a control group', async () => {
    const check = (pattern, quota, bytes) => {
      write('cpu.max', `${quota} 100000\n`);
      write('memory.max', `${bytes}\n`);
      const proc = { cgroup: '0::/', mountinfo: `1 1 0:1 / ${dir} rw - cgroup2 cgroup2 rw` };
      const mounts = Object.entries(proc).map(([name, text]) => {
        return `mount --bind ${write(name, `${text}\n`)} /proc/$$/${name}`;
      });
      return finds(pattern, stopped(), 'limits', withMounts(mounts));
    };
    await check(/^good limits: .* 1.0 processors and 600 MiB/, 100000, 600 << 20);
    await check(/^warning limits: .* 0.5 processors and 600 MiB/, 50000, 600 << 20);
    await check(/^warning limits: .* 1.0 processors and 200 MiB/, 100000, 200 << 20);
  });

  test('mail: connection, TLS, log-in and recipient; a mail only on request', async (t) => {
    const host = '127.0.0.2';
    const { key, cert } = selfSigned('mail', `IP:${host}`, 2);
    const config = (password, ca = `mail.ca = ${cert}`) => {
      const server = `mail.server = smtp://weir:${password}@${host}:${service}`;
      return stopped(`${server}\nmail.from = weir@example.org\n${ca}`);
    };
    await finds(/^problem mail: no mail is sent/, stopped(), 'mail --mail-to ann@example.org');
    await finds(/^problem mail: mail.server is no/, stopped('mail.server = imap://x'), 'mail');
    await finds(/^problem mail: mail.server can't be reached/, config(PASSWORD), 'mail');
    const plain = await Mailbox.open(service, { host });
    await finds(/^problem mail: 127.0.0.2 offers no STARTTLS/, config(PASSWORD), 'mail');
    await plain.close();

    const refusal = (allowed) => (allowed ? null : new Error('refused'));
    const box = await Mailbox.open(service, {
      host,
      disabledCommands: [],
      key: fs.readFileSync(key),
      cert: fs.readFileSync(cert),
      onAuth: ({ password }, _, done) => done(refusal(password === PASSWORD), { user: 'weir' }),
      onRcptTo: ({ address }, _, done) => done(refusal(address.startsWith('ann'))),
    });
    t.after(() => box.close());
    await finds(/^problem mail: .* no trusted certificate.* mail.ca/, config(PASSWORD, ''), 'mail');
    await finds(/^problem mail: .* refuses the log-in/, config('wrong'), 'mail');
    await finds(/^good mail: /, config(PASSWORD), 'mail');
    await finds(/^problem mail: .* the mail to bob/, config(PASSWORD), 'mail --mail-to bob@b.test');
    assert.deepEqual(box.mails, []);
    await finds(/^good mail: .* accepted a mail/, config(PASSWORD), 'mail --mail-to ann@a.test');
    assert.deepEqual(box.mails[0].to, ['ann@a.test']);
  });

  test('payments: the key, the signing secret and the webhook endpoint', async (t) => {
    const stripe = new FakeStripe({ key: STRIPE_KEY, signing: 'whsec_doctor' });
    const check = (pattern, key = STRIPE_KEY, signing = stripe.signing) => {
      const options = `site.url = https://live.test
payments.provider = stripe
payments.prices = eur 499 999 2499
payments.url = http://127.0.0.1:${service}
payments.key = ${write('stripe.key', key)}
payments.signing = ${write('stripe.signing', signing)}`;
      return finds(pattern, stopped(options), 'payments');
    };
    await check(/^problem payments: payments.url can't be reached/);
    await stripe.open(service);
    t.after(() => stripe.close());
    await check(/^problem payments: payments.key/, '');
    const found = await check(/^problem payments: Stripe refuses the key/, 'sk_test_other', 'we_1');
    assert.match(found, /^warning payments: .* test mode/m);
    assert.match(found, /^problem payments: .* whsec_/m);

    const url = 'https://live.test/api/payments/stripe';
    const endpoint = { object: 'webhook_endpoint', url, status: 'enabled', enabled_events: ['*'] };
    stripe.webhooks = [
      { ...endpoint, status: 'disabled' },
      { ...endpoint, url: url.replace('live', 'other') },
    ];
    await check(new RegExp(`^problem payments: Stripe has no webhook .* ${url}`));
    stripe.webhooks = [{ ...endpoint, enabled_events: ['invoice.paid'] }];
    await check(/^problem payments: the webhook endpoint lacks invoice.payment_failed, /);
    stripe.webhooks = [endpoint];
    assert.doesNotMatch(await check(/^good payments: .* with all events/), /^(?!good)/m);
    stripe.webhooks = [];
    stripe.destinations = [
      { status: 'enabled', enabled_events: ['v1.invoice.paid'], webhook_endpoint: { url } },
    ];
    await check(/^problem payments: the webhook endpoint lacks invoice.payment_failed, /);
    const lists = ['webhook_endpoints', 'core/event_destinations', 'events', 'disputes'];
    assert.ok(stripe.traffic.every(({ route }) => lists.some((name) => route === `GET ${name}`)));
    const refusal = [403, { error: { message: `${STRIPE_KEY} lacks a permission.` } }];
    const refuse = (pattern) =>
      (stripe.intercept = ({ url }) => (pattern.test(url) ? refusal : undefined));
    refuse(/webhook_endpoints/);
    await check(/^unknown payments: the key may not list/);
    refuse(/webhook_endpoints|disputes/);
    assert.doesNotMatch(await check(/^problem payments: .* may not read disputes/), /read events/);

    const trial = stopped('payments.provider = test\npayments.prices = eur 499 999 2499');
    await finds(/^warning payments: .* without taking money/, trial, 'payments');
  });

  test('bucket: missing, refusing and silent', async (t) => {
    const bucket = await startBucket();
    t.after(() => bucket.close());
    await bucket.open(join(dir, 's3'));
    await finds(/^good bucket: /, stopped(bucket.config), 'bucket');
    const missing = stopped(bucket.config.replace('/video/', '/films/'));
    await finds(/^problem bucket: .* 404 NoSuchBucket -> Create/, missing, 'bucket');
    assert.deepEqual([bucket.unsigned, bucket.stored], [0, []]);
    const config = stopped(bucket.config);
    bucket.fault = () => 403;
    await finds(/^problem bucket: .* AccessDenied -> Check s3.key/, config, 'bucket');
    bucket.fault = () => 'silence';
    await finds(
      /^(problem|unknown) bucket: .*(timed out|no result)/,
      config,
      'bucket --timeout 300',
    );
  });
});

test('in a cluster', async (t) => {
  const cluster = await Cluster.start('', undefined, 3, {
    https: true,
    direct: "the command connects to the nodes' own ports",
    prepare(node) {
      if (node.name === 'n3') node.env = fakeClock({ FAKETIME: '+60' });
    },
  });
  t.after(() => cluster.stop());
  secrets.push(cluster.secret);
  const [n1, n2, n3] = cluster.nodes;
  const changed = (from, to) => {
    return write('changed.conf', fs.readFileSync(n1.config, 'utf8').replace(from, to));
  };
  const soon = (pattern, ...args) =>
    until(String(pattern), () => finds(pattern, ...args), 60e3, 500);

  await t.test('nodes, ports and the limits of the process', async () => {
    execFileSync('prlimit', ['--pid', String(n1.process.pid), '--nofile=3000']);
    const found = await soon(/ n1 is ready[^]* n3 is ready/, n1.config, 'cluster ports limits');
    assert.equal(found.match(/^good ports: n\d accepts .* internal \d+/gm).length, 3);
    assert.match(found, /^warning limits: the node may open only 3000 files/m);

    const moved = changed(`:${n2.ports.peer} `, `:${service} `);
    await finds(/^problem ports: n2: peer .*refused -> Open TCP port/, moved, 'ports');
    await soon(
      /^problem cluster: n2 refuses .* secret/,
      changed(cluster.secret, SECRET),
      'cluster',
    );
    const foreign = changed(new RegExp(`${cluster.dir}/tls`, 'g'), join(dir, 'tls'));
    await soon(/^problem cluster: n2: the TLS handshake/, foreign, 'cluster');
  });

  await t.test('site', async () => {
    const site = (url) => changed(/$/, `site.url = ${url}\n`);
    await soon(/^good site: .* leads to a node/, site(n2.inner), 'site');
    await finds(/^problem site: .* no trusted certificate/, site(n2.innerHttps), 'site');
    await finds(/^warning site: .* can't be reached/, site(`http://127.0.0.1:${service}`), 'site');
  });

  await t.test('clocks', async () => {
    const wrong = /^problem clocks: the clock of n3 is [\d.]+ s ahead of the cluster's time/;
    await soon(wrong, n1.config, 'clocks');
    await soon(/^good clocks: the clock of n2 agrees/, n1.config, 'clocks');
    const ahead = { env: fakeClock({ FAKETIME: '+1h' }) };
    await soon(
      /^problem clocks: .* n2 is [\d.]+ s behind this machine/,
      n1.config,
      'clocks',
      ahead,
    );
  });

  await t.test('backup', async () => {
    await soon(/^unused backup: the site has no backup/, n1.config, 'backup');
    await cluster.cli('backup', 'keygen', join(dir, 'backup.key'));
    await finds(/^warning backup: no backup is complete/, n1.config, 'backup');
    for (const [status, hours] of Object.entries({ problem: 25, warning: 2 })) {
      const report = { target: '/backup', complete_age_ms: hours * 3600e3, copied: {} };
      await cluster.admin('PUT', '/internal/backups/00000000000000a1', report);
      await soon(new RegExp(`^${status} backup: .* minutes old`), n1.config, 'backup');
    }
    await cluster.cli('backup', 'run', join(dir, 'backup'), '--once');
    await soon(/^good backup: .* has no recordings/, n1.config, 'backup');
    fs.writeFileSync(join(n1.dir, 'backup.pub'), 'no key');
    await finds(/^problem backup: the public key/, n1.config, 'backup');
  });

  await t.test('a member that the file lacks, and no majority', async () => {
    const without = changed(/^cluster.node = n3 .*$/m, '');
    await soon(/^good cluster: n3 answers the other nodes/, without, 'cluster');
    await n3.kill();
    await soon(/^problem cluster: n3 does not answer the other nodes/, without, 'cluster');
    await n2.kill();
    await until('no majority', async () => (await n1.fetch('/readyz')).status === 503);
    const found = await soon(/^problem cluster: n1: .*majority/, n1.config, 'cluster ports clocks');
    assert.match(found, /^problem cluster: n2 does not answer: /m);
    assert.match(found, /^problem ports: n2: no port accepts connections/m);
    assert.match(found, /^unknown clocks: n2 does not answer/m);
    await n1.kill();
    await finds(/^good ports: free for n1/, n1.config, 'ports');
  });
});
