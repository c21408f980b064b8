// Runs the commands of docs/operating/install.md on three machines (lib/machines.sh). The tests
// run in the order of this file, and later ones use what earlier ones have made.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Child } from '../lib/child.mjs';
import { sleep, top, until, weir } from '../lib/cluster.mjs';

const guide = readFileSync(join(top, 'docs/operating/install.md'), 'utf8');
const LONG = { timeout: 400_000 };
const NAME = 'live.example.org';

/** The commands of a section: its indented lines. */
function commands(heading) {
  const section = guide.split(/^## /m).find((s) => s.startsWith(`${heading}\n`));
  assert.ok(section, `docs/operating/install.md has a section "${heading}"`);
  return section
    .split('\n')
    .filter((l) => l.startsWith('    '))
    .map((l) => l.slice(4));
}

const dir = mkdtempSync(join(tmpdir(), 'weir-install-'));
let machines, encoder, encoderCommand, broadcast;

/** Starts a program in the machines' network. All such processes end with `machines`. */
function inside(...words) {
  const ns = `/proc/${machines.process.pid}/ns`;
  return new Child('nsenter', [
    `--mount=${ns}/mnt`,
    `--net=${ns}/net`,
    `--pid=${ns}/pid_for_children`,
    `--root=/proc/${machines.process.pid}/root`,
    'env',
    '-C',
    dir,
    ...words,
  ]);
}

async function output(child) {
  assert.equal((await child.ended).code, 0, child.out + child.err);
  return child.out;
}

const on = (n, command) => output(inside(join(dir, 'on'), String(n), command));

/** The message of a command that must fail. */
async function refusal(n, command) {
  const child = inside(join(dir, 'on'), String(n), command);
  assert.notEqual((await child.ended).code, 0, child.out + child.err);
  return child.err;
}

/** A request to the site's name at machine n, by a browser that trusts the authority. */
function request(n, path, body) {
  const post = body ? ['-H', `Origin: https://${NAME}`, '-d', JSON.stringify(body)] : [];
  return output(
    inside(
      'curl',
      '-sS',
      '--fail-with-body',
      '-m',
      '30',
      '--noproxy',
      '*',
      '--cacert',
      'root.pem',
      '-b',
      'cookies',
      '-c',
      'cookies',
      '--resolve',
      `${NAME}:443:10.0.0.${n}`,
      ...post,
      `https://${NAME}${path}`,
    ),
  );
}

const json = async (...args) => JSON.parse(await request(...args));
const live = (n) =>
  until(`the stream at machine ${n}`, async () =>
    (await json(n, '/api/streams')).streams.find((s) => s.ready),
  );
const pidOf = (n) => on(n, 'cat /var/lib/weir/lock');
const kill = (n) => on(n, 'kill -9 $(cat /var/lib/weir/lock); flock /var/lib/weir/lock true');

async function plays(n) {
  const { playlist } = await live(n);
  const frames = await output(
    inside(
      'env',
      '-u',
      'http_proxy',
      'ffmpeg',
      '-v',
      'error',
      '-i',
      `https://10.0.0.${n}${playlist}`,
      '-map',
      '0:v:0',
      '-frames:v',
      '20',
      '-f',
      'framecrc',
      '-',
    ),
  );
  assert.equal(frames.match(/^0,/gm).length, 20);
}

before(async () => {
  assert.equal(process.getuid(), 0, 'only root can install');
  machines = new Child('unshare', [
    '--mount',
    '--net',
    '--pid',
    '--fork',
    '--kill-child',
    '--mount-proc',
    'env',
    '-i',
    `PATH=${process.env.PATH}`,
    'bash',
    join(top, 'tests/e2e/lib/machines.sh'),
    dir,
  ]);
  mkdirSync(join(dir, 'sources'));
  symlinkSync(join(top, 'dev'), join(dir, 'sources/dev'));
  await output(
    new Child('env', [
      '-C',
      join(dir, 'sources'),
      'bash',
      '-ec',
      commands('The package').join('\n'),
    ]),
  );
  await output(
    new Child('ffmpeg', [
      '-v',
      'error',
      '-f',
      'lavfi',
      '-i',
      'testsrc2=size=160x90:rate=15',
      '-t',
      '4',
      '-pix_fmt',
      'yuv420p',
      '-g',
      '15',
      '-bf',
      '0',
      join(dir, 'film.mp4'),
    ]),
  );
  await until('the machines', () => machines.out.includes('ready')).catch(() =>
    assert.fail(machines.err),
  );
  const deb = readdirSync(join(dir, 'sources/kit')).find((name) => name.startsWith('weir_'));
  for (const n of [1, 2, 3])
    copyFileSync(join(dir, 'sources/kit', deb), join(dir, `m${n}/root`, deb));
}, LONG);

after(async () => {
  machines?.kill();
  await machines?.ended;
  for (const n of [1, 2, 3]) {
    const log = join(dir, `m${n}/var/log/weir.log`);
    if (process.env.WEIR_E2E_LOGS && existsSync(log))
      copyFileSync(log, join(process.env.WEIR_E2E_LOGS, `n${n}.log`));
  }
  rmSync(dir, { recursive: true, force: true, maxRetries: 5 });
});

test('three commands lead from the package to a playing stream, with HTTPS', LONG, async () => {
  const [install, init, stream, ...more] = commands('One machine');
  assert.deepEqual(more, []);
  await on(1, install);
  await on(1, 'install -d -o root -g root /var/lib/weir'); // like a newly mounted disk
  const link = new URL((await on(1, init)).trim());
  assert.equal(link.origin, `https://${NAME}`);
  assert.match(await request(1, link.pathname), /<script/);
  await json(1, '/api/signup', {
    name: 'ada',
    password: 'correct horse',
    setup_code: link.hash.slice(1),
  });
  await json(1, '/api/channels', {});
  const { stream_key: key } = await json(1, '/api/channels/ada/key', {});
  assert.ok(
    stream.includes(`${(await json(1, '/api/site')).servers[0]}/KEY`),
    'the page shows the same server',
  );
  encoderCommand = `exec ${stream.replace('KEY', key)} -nostdin -v warning`;
  encoder = inside('bash', '-c', encoderCommand);
  ({ broadcast } = await live(1));
  await plays(1);
  assert.match(await refusal(1, init), /exists, so nothing was changed/);
});

test(
  'an invitation and one command add each further machine, during the broadcast',
  LONG,
  async () => {
    const [invite, install, example, ...more] = commands('More machines');
    assert.deepEqual(more, []);
    const first = await pidOf(1);
    await Promise.all([on(2, install), on(3, install)]);
    const second = (await on(1, invite)).trim();
    assert.equal(second.replace(/\w+$/, 'TOKEN'), example);
    const outdated = (await on(1, invite)).trim(); // its list of members lacks n2
    assert.match(
      await on(2, second.replace(/\w{9}$/, ' $&')),
      /^n2 has joined. The site has 2 nodes/,
    );
    assert.match(await refusal(2, second), /nothing was changed. This machine is a node/);

    const brief = (await on(1, `${invite} --valid 1s`)).trim();
    await sleep(1000);
    assert.match(await refusal(3, brief), /it has expired/);
    assert.match(await refusal(3, second), /another machine has used this token/);
    const third = (await on(2, invite)).trim();
    assert.match(await refusal(3, third.slice(0, -1)), /mistyped or incomplete/);
    assert.match(
      await refusal(3, `${third} --host 10.0.0.4`),
      /--host must name an address of this machine/,
    );
    const twin = await refusal(3, `${outdated} --name n2`);
    assert.match(twin, /the member n2 at .* has this node's name or id/);
    assert.doesNotMatch(twin, /The node runs/);
    assert.match(
      await refusal(3, 'rm /etc/weir/weir.conf; weir init'),
      /certificates of another site/,
    );
    await on(3, 'cd /var/lib/weir; rm -r https; ln -s /root https');
    assert.match(await refusal(3, third), /open the folder of .*cert.key/);
    await on(3, 'rm /var/lib/weir/https; test ! -e /root/cert.key');
    assert.match(
      await refusal(3, `${third} --set http.trusted_proxies=nonsense`),
      /n3 has not joined/,
    );
    const joined = inside(join(dir, 'on'), '3', third);
    assert.match(await output(joined), /^n3 has joined. The site has 3 nodes/);
    assert.match(joined.err, /start it with: weir node /);
    const { servers } = await json(1, '/api/site');
    for (const n of [2, 3]) assert.deepEqual((await json(n, '/api/site')).servers, servers);

    assert.equal(await pidOf(1), first);
    assert.equal(encoder.process.exitCode, null, encoder.err);
    assert.equal((await live(3)).broadcast, broadcast);
    assert.equal((await json(3, '/api/site')).setup_used, true);
    const report = await on(1, commands('See that it works').join('\n'));
    for (const n of ['n1', 'n2', 'n3']) assert.match(report, new RegExp(`^${n} .* up `, 'm'));
    assert.match(report, /all replicas are equal/);
  },
);

test(
  'nodes run as weir, which cannot change its files or read the key of the CA',
  LONG,
  async () => {
    for (const n of [1, 2, 3]) {
      const files = `/etc/weir/{weir.conf,tls/n${n}.key,tls/ca.key} /var/lib/weir/https/cert.key`;
      assert.equal(
        await on(n, `stat -c '%a %U:%G' ${files}`),
        '640 root:weir\n640 root:weir\n600 root:root\n600 weir:weir\n',
      );
      assert.equal(
        await on(n, 'ps -o user= -p $(cat /var/lib/weir/lock); ls /etc/weir'),
        'weir\ntls\nweir.conf\n',
      );
    }
    for (const n of [1, 2])
      await on(n, `test -e /etc/systemd/system/timers.target.wants/weir-https.timer`);
    assert.match(await on(1, `runuser -u weir -- weir https ${NAME}`), /used by 3 of 3 nodes/);
  },
);

test('the first node can be killed, and joins again after the loss of its disk', LONG, async () => {
  const segments = async (n) => {
    const { playlist } = await live(n);
    const variant = new URL(
      (await request(n, playlist)).match(/^[^#\n].*/m)[0],
      `https://${NAME}${playlist}`,
    );
    return (await request(n, variant.pathname))
      .match(/^[^#\n].*/gm)
      .map((uri) => new URL(uri, variant).pathname);
  };
  const older = await segments(1);
  const newer = await until(
    'a segment that began with three nodes',
    async () => (await segments(1)).filter((path) => !older.includes(path))[1],
  );
  await kill(1);
  await until('that segment without its first node', () => request(3, newer));
  await until('a change, from the machine of the dead node', () => on(1, 'weir user token ada'));
  await encoder.ended;
  encoder = inside('bash', '-c', encoderCommand.replace(NAME, '10.0.0.2'));
  await plays(3);

  await on(1, 'find /var/lib/weir -mindepth 1 -delete');
  assert.doesNotMatch(await on(1, 'runuser -u weir -- weir node --check 2>&1'), /founds a new/);
  await on(1, 'rm /etc/weir/weir.conf');
  assert.match(
    await on(1, await on(3, 'weir cluster invite')),
    /^n1 has joined. The site has 3 nodes/,
  );
  await kill(2);
  await until('a change without n2', () => on(3, 'weir user token ada'));
  assert.match(await on(1, 'weir user list'), /^ada /);
});

test('root restores the site with one command, from a backup in its home', LONG, async () => {
  await on(
    3,
    'weir backup keygen key; runuser -u weir -- weir backup run /var/backups/weir --once',
  );
  await Promise.all([kill(1), kill(3)]);
  execFileSync('cp', ['-r', 'm3/root/key', 'm3/var/backups/weir', 'm2/root'], { cwd: dir });
  const timer = `/etc/systemd/system/timers.target.wants/weir-https.timer`;
  await on(2, `chmod 700 /root; rm -r /etc/weir /var/lib/weir ${timer}`);
  const printed = await on(2, 'umask 077; weir restore /root/weir --key key');
  assert.ok(printed.endsWith(`\nhttps://${NAME}\n`), printed);
  await json(2, '/api/login', { name: 'ada', password: 'correct horse' });
  assert.equal(
    await on(2, `test -e ${timer}; find /var/lib/weir -ignore_readdir_race -user root`),
    '',
  );
});

test(
  'the smallest configuration of the guide starts a node with its page',
  { timeout: 60_000 },
  async () => {
    const lines = commands('By hand');
    assert.equal(lines.length, 4);
    writeFileSync(join(dir, 'weir.conf'), `${lines.join('\n')}\n`);
    inside(weir, 'node', '--config', 'weir.conf');
    assert.match(
      await until('the page', () =>
        output(inside('curl', '-fs', '--noproxy', '*', 'http://127.0.0.1:8080/')),
      ),
      /<script/,
    );
  },
);

test('docs/reference/options.md lists the same options as the program', () => {
  const help = execFileSync(weir, ['node', '--help-config'], { encoding: 'utf8' });
  const rows = [...help.matchAll(/^(\S+)( \(repeated\))?\n {4}(.*)\n {4}takes (.*)$/gm)].map(
    ([, name, repeated = '', meaning, takes]) =>
      `| \`${name}\`${repeated} | ${[meaning, takes].map((c) => c.replaceAll('|', '\\|')).join(' | ')} |`,
  );
  const listed = readFileSync(join(top, 'docs/reference/options.md'), 'utf8')
    .split('\n')
    .filter((l) => /^\| `[a-z0-9]+\.[a-z_]+` ?[(|]/.test(l));
  assert.ok(rows.length > 0);
  assert.deepEqual(listed, rows);
});
