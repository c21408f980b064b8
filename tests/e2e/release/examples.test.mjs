// Runs the manual's examples at the cluster of ./dev up, in namespaces of their own.
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { top, until } from '../lib/cluster.mjs';
import { EXAMPLES } from './examples.mjs';
import { Workplace } from './workplace.mjs';

const FOLDER = 'build/examples';
const SITE = 'http://127.0.0.1:8081';
const LONG = { timeout: 600_000 };
const work = join(top, FOLDER);

/** Commands that need other machines, or are test runs, and the file that runs their like. */
const ELSEWHERE = [
  [/^(apt-get install|weir (init|join|cluster invite))/, 'tests/e2e/release/install.test.mjs'],
  [/^(sudoedit|weir restore)/, 'tests/trials/drill.test.mjs'],
  // Debian's ffmpeg lacks WHIP, so that file uses other senders. ffmpeg 9 works, tried by hand.
  [/-f whip/, 'tests/e2e/media/whip.test.mjs'],
  [/^docker /, 'tests/e2e/release/image.test.mjs'],
  [/prometheus|^cd \/usr\/share/, 'tests/e2e/monitoring/monitoring.test.mjs'],
  [/^weir user sso/, 'tests/e2e/accounts/sso_switch.test.mjs'],
  [/^weir https/, 'tests/e2e/hosting/certificate_names.test.mjs'],
  [/^weir domain move/, 'tests/trials/service.test.mjs'],
  [/whisper|^models\/download/, 'tests/trials/whisper.test.mjs'],
  [/^weir cluster add/, 'tests/e2e/cluster/commands.test.mjs'],
  [/^weir doctor .*--(mail-to|instance)/, 'tests/e2e/cluster/doctor.test.mjs'],
  [/^(cmake |\.\/dev (test|sim|damage|package|arm64|bench))/, 'dev'],
];

const uploadOf = (channel) =>
  `$(weir broadcast list ${channel} | awk '$NF == "film" { print $1 }')`;

/** What a reader would fill in. */
const PLACEHOLDERS = [
  [/https:\/\/(live\.)?example\.org/, SITE],
  [/ \[[^\]"]*\]/g, ''],
  ['/mnt/backup', '$PWD/backup'],
  ['live.example.com/app/KEY', 'live.example.com/app/secret'],
  [/\b(YOUR_)?KEY\b/, '$(weir channel key alice_live)'],
  [/--play ID[,ID]*/, `--play ${uploadOf('alice')}`],
  ['mara BROADCAST', `mara ${uploadOf('mara')}`],
  [/\bID\b/, `$(weir channel targets alice --json | grep -Po '"id": ?"?\\K\\w+')`],
  [/\bNODE\b/, '127.0.0.1'],
  [/\bROOM\b/, 'alice'],
  ['--token TOKEN', '--token $TOKEN'],
  [/\b(NAME|USER|RELAY)\b/, 'bob'],
  [/^\.\/dev/, `WEIR_UP_FOLDER=${FOLDER}/up "${top}/dev"`],
];

const SET_UP = `
  weir user create bob
  for name in alice mara bob church; do weir channel create $name --owner demo; done
  weir relays add bob --public https://bob.example.org
  weir plan --show-costs >costs.txt
  echo first >lines.txt
  cp film.mp4 concert.mov
  printf '1\\n00:00:01,000 --> 00:00:02,000\\nHallo\\n' >film.srt
  for name in alice mara; do weir recording upload $name film.mp4; done
  echo hello | weir chat alice --token "$TOKEN"
  sed -e "s,^node.data.*,node.data = $PWD/alone," -e '/^cluster.node = n[23]/d' \\
    -e s/127.0.0.1/127.0.0.9/g "$WEIR_CONFIG" >weir.conf
  chmod 600 weir.conf`;

/** Waits while the last background job runs. */
const waitFor = (check) => `until ${check}; do kill -0 $!; [ $SECONDS -lt 60 ]; sleep 0.2; done`;

const goLive = (channel) => `ffmpeg -v error -re -stream_loop 5 -i film.mp4 -c copy \\
    -f flv "rtmp://127.0.0.1/live/$(weir channel key ${channel})" &>/dev/null &
  ${waitFor(`curl -fs ${SITE}/hls/${channel}/master.m3u8`)}
  ${waitFor(`curl -fs ${SITE}/hls/${channel}/source.m3u8 | grep EXTINF`)}`;

/** The situation that a command is meant for. */
const BEFORE = [
  [
    /^weir channel set .* prices/,
    `curl -fsS -X PUT -H "X-Weir-Secret: $(cat up/secret)" -d '{"own_price_min_percent": 50}' \\
       ${SITE}/api/admin/site/settings`,
  ],
  [/^weir chat/, 'export WEIR_TOKEN=$TOKEN'],
  [
    /^weir proxy/,
    'export WEIR_SITE_URL=https://live.example.org WEIR_HTTP_TRUSTED_PROXIES=10.0.0.9',
  ],
  [
    /canoes\.mp4/,
    `cp film.mp4 canoes.mp4
     ffmpeg -v error -i film.mp4 -frames:v 1 canoes.webp
     echo 'Down the river.' >canoes.description
     printf '0:00 Start\\n0:02 Finish\\n' >chapters.txt`,
  ],
  [/^weir trash erase/, 'weir channel delete bob'],
  [/^weir broadcast cut/, goLive('alice_live')],
  [/mara\/captions$/, goLive('mara')],
  [
    /^weir schedule add/,
    `curl -fsS -X PUT -H "Authorization: Bearer $TOKEN" -d '{"audience": "public"}' \\
       ${SITE}/api/channels/alice/audience/${uploadOf('alice')}`,
  ],
];

/** Commands that run until they are stopped, and a check that they work. */
const ENDLESS = [
  [/^weir backup run/, 'weir backup verify $PWD/backup --key weir-backup.key'],
  [/^weir node --config/, 'curl -fs http://127.0.0.9:8081/readyz'],
  [/^weir log consume.*--follow/, 'grep first output'],
  [/^(kcat .*-C|weir chat alice$)/, 'grep hello output'],
];

const env = {
  ...process.env,
  PATH: `${join(top, 'build')}:${process.env.PATH}`,
  WEIR_CONFIG: join(work, 'up/n1/weir.conf'),
  no_proxy: '*',
};

const place = new Workplace(work, env);
const shell = (script) => place.shell(script);

async function post(path, header, body) {
  const options = `-sS --fail-with-body -H '${header}' -d '${JSON.stringify(body)}'`;
  return JSON.parse(await shell(`curl ${options} -H 'Origin: ${SITE}' ${SITE}${path}`));
}

async function tokenOf(user) {
  const secret = `X-Weir-Secret: ${readFileSync(join(work, 'up/secret'), 'utf8').trim()}`;
  const scopes = ['chat', 'channel', 'account'];
  return (await post(`/api/admin/users/${user}/tokens`, secret, { scopes })).token;
}

const lookUp = (table, command) => table.find(([pattern]) => pattern.test(command))?.[1];

function scriptFor(example) {
  const command = PLACEHOLDERS.reduce((text, [from, to]) => text.replace(from, () => to), example);
  const check = lookUp(ENDLESS, command);
  if (!check) {
    const strict = command.replace(/^curl /, 'curl -sS --fail-with-body ');
    return `${lookUp(BEFORE, command) ?? ''}\n${strict}`;
  }
  return `: >output
    stdbuf -oL ${command} < <(sleep 60 2>&-) >output &
    trap "kill $!" EXIT
    ${waitFor(check)}`;
}

async function run(commands) {
  for (const command of commands) await shell(scriptFor(command));
}

const runnable = (commands) => commands.filter((command) => !lookUp(ELSEWHERE, command));

async function expectSamples() {
  await until('the sample videos', () => existsSync(join(work, 'up/library')), 300_000);
  const get = async (list) =>
    JSON.parse(await shell(`curl -fs ${SITE}/api/channels/riverside/${list}`));
  assert.equal((await get('broadcasts')).broadcasts.length, 4);
  assert.deepEqual(
    (await get('collections')).collections.map((one) => one.videos),
    [4],
  );
  assert.equal((await get('schedule')).events.length, 1);
}

before(async () => {
  await place.open();
  await shell('ffmpeg -v error -f lavfi -i testsrc2=160x90 -f lavfi -i sine -g 25 -t 3 film.mp4');
});

after(() => place.close());

test('the README starts a site with a stream and subscriptions', LONG, async () => {
  await run(runnable(EXAMPLES.get('README.md')));
  const streams = () => shell(`curl -fs ${SITE}/api/streams`);
  await until('the demo stream', async () => (await streams()).includes('"channel":"demo"'));
  await expectSamples();
  await run(['rm up/library', './dev up']); // as after an interruption
  await expectSamples();
  await shell('weir user create alice; weir channel create alice_live --owner alice');
  const buyer = `Authorization: Bearer ${await tokenOf('alice')}`;
  const key = 'k7Qw2nVx9LpR4tZb';
  const order = await post('/api/channels/demo/subscribe', buyer, { tier: 1, key });
  await shell(`curl -fsS '${new URL(order.location, SITE)}'`);
  assert.match(await shell('weir sub list'), /alice/);
  env.TOKEN = await tokenOf('demo');
  await shell(`kill -- "-$(cut -d ' ' -f 1 up/demo-stream.pid)"\n${SET_UP}`);
});

for (const [page, commands] of EXAMPLES) {
  if (page === 'README.md' || runnable(commands).length === 0) continue;
  test(`the first example of ${page}`, LONG, () => {
    assert.ok(env.TOKEN, 'the site has not started');
    return run(runnable(commands));
  });
}

test('./dev down stops the nodes', async () => {
  await run(['./dev down', `! curl -s ${SITE}/healthz`]);
});
