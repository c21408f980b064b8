// One machine under systemd, from the installation to the removal, with the commands of the manual.
// drill.sh runs this file. Later tests use what earlier ones have made.
import assert from 'node:assert/strict';
import { appendFileSync, copyFileSync, writeFileSync } from 'node:fs';
import { after } from 'node:test';
import { makeClip, send } from '../e2e/lib/inputs.mjs';
import { closeWhipLibrary, loadFilm, WhipSender } from '../e2e/lib/whip/senders.mjs';
import { Camera, footage } from '../e2e/pull/camera.mjs';
import { BootedMachine } from './booted.mjs';
import {
  ARCHIVE,
  archiveCommands,
  assertDecodes,
  blocks,
  eventually,
  orders,
  output,
  step,
  usesArchive,
} from './steps.mjs';

const NAME = 'live.example.org';
const NEW_NAME = 'tv.example.net';
const OWN_ADDRESS = '10.0.0.9';
const ADA = { name: 'ada', password: 'correct horse battery' };
const SERVICES = 'weir weir@1 weir-backup weir-relay';
const UNITS = `${SERVICES} weir-https.timer`;
const RELAY = 'http://10.0.0.1:8090';
const INPUTS = ['by_rtmp', 'by_srt', 'by_whip', 'by_pull'];

let machine, encoders, whip, camera;
let site = `https://${NAME}`;

function request(path, ...more) {
  const curl = `curl -sS --fail-with-body -m 60 --cacert root.pem -b ada -c ada -H Origin:${site}`;
  return output(curl, ...more, site + path);
}

const post = (path, body) => request(path, '--json', JSON.stringify(body));
const words = async (command) => (await machine.must(command)).match(/\S+/g) ?? [];
const mainPids = () => words(`systemctl show --value -p MainPID ${SERVICES}`);
const keyOf = async (channel) => (await words(`weir channel key ${channel}`))[0];

/** The node's children of one kind. */
async function children(kind) {
  const list =
    await machine.must(`for pid in $(</sys/fs/cgroup/system.slice/weir.service/cgroup.procs)
    do echo $pid $(tr '\\0' ' ' </proc/$pid/cmdline); done`);
  return list.match(new RegExp(`^\\d+(?= \\S+ ${kind}\\b)`, 'gm')) ?? [];
}

async function assertTranscodes(channel) {
  const playlist = `${site}/hls/${channel}/72p.m3u8`;
  assert.match(await eventually(playlist, () => assertDecodes(playlist)), /128x72/);
}

async function assertServes() {
  assert.deepEqual(new Set(await words(`systemctl is-active ${UNITS}`)), new Set(['active']));
  assert.deepEqual(new Set(await words(`systemctl is-enabled ${UNITS}`)), new Set(['enabled']));
  await eventually('the site', () => request('/api/channels/by_rtmp'));
  await eventually('the relay', () => output(`curl -sS --fail-with-body ${RELAY}/readyz`));
}

/** The commands must restart all services, from a program whose path matches. */
async function assertRestarts(commands, program) {
  const before = await mainPids();
  await machine.must(commands);
  await assertServes();
  for (const pid of await mainPids()) {
    assert.ok(!before.includes(pid), `the process ${pid} still runs`);
    assert.match(await machine.must(`readlink /proc/${pid}/exe`), program);
  }
}

after(async () => {
  whip?.close();
  camera?.close();
  closeWhipLibrary();
  await machine?.destroy();
});

step('a site is installed with HTTPS, under a strict umask', async () => {
  machine = await BootedMachine.create(1);
  appendFileSync('hosts', `${machine.address} ${NEW_NAME}\n`); // early: Pebble caches the file
  const options =
    `--port srt=1935 --set pull.hosts=${OWN_ADDRESS} ` +
    '--set media.rung_height=72 --set media.segment_ms=1000';
  const commands = blocks('install', 'One machine')[0].replace(/^weir init/m, `$& ${options}`);
  const link = new URL((await words(`umask 077\n${commands}`)).at(-1));
  assert.match(await request('/'), /<script/);
  await post('/api/signup', { ...ADA, setup_code: link.hash.slice(1) });
});

step('RTMPS, SRT, WHIP and a camera play, also transcoded', async () => {
  for (const name of INPUTS) await machine.must(`weir channel create ${name} --owner ada`);
  const film = loadFilm(await makeClip('film.mp4'));
  encoders = [
    send('film.mp4', `rtmps://${NAME}:1936/live/${await keyOf('by_rtmp')}`),
    send('film.mp4', `srt://${NAME}:1935?streamid=${await keyOf('by_srt')}&connect_timeout=60000`),
  ];
  whip = await WhipSender.start(film, `${site}/whip`, await keyOf('by_whip'), {
    bindAddress: OWN_ADDRESS,
  });
  camera = await Camera.start(footage(1), { host: OWN_ADDRESS });
  await machine.must(`weir channel pull by_pull ${camera.url}`);
  await Promise.all(INPUTS.map(assertTranscodes));
  for (const name of INPUTS) await assertDecodes(`${site}/hls/${name}/source.m3u8`);
});

step('an upload is converted, and gets captions in a code page', async () => {
  await makeClip('upload.avi', ['-c:v', 'mpeg4', '-c:a', 'mp2']);
  copyFileSync('upload.avi', machine.path('/root/upload.avi'));
  await machine.must('weir channel create films --owner ada');
  const printed = await machine.must('weir recording upload films upload.avi');
  const [, broadcast] = /^recording (\w+) of films is a draft/m.exec(printed);
  const inWindows1252 = '1\r\n00:00:01,000 --> 00:00:02,000\r\nGr\xfc\xdfe f\xfcr 5 \x80\r\n';
  writeFileSync(machine.path('/root/film.srt'), inWindows1252, 'latin1');
  await machine.must(`weir captions set films ${broadcast} de film.srt`);
  const captions = await request(`/api/channels/films/broadcasts/${broadcast}/captions/de`);
  assert.match(captions, /Grüße für 5 €/);
});

step('a killed worker ends nothing else', async () => {
  const state = 'systemctl show -p MainPID,NRestarts,ActiveState,OOMPolicy weir';
  const before = await machine.must(state);
  assert.match(before, /^OOMPolicy=continue$/m);
  const workers = await children('worker');
  assert.ok(Number(await machine.must(`cat /proc/${workers[0]}/oom_score_adj`)) > 0);
  await machine.must(`kill -KILL ${workers.join(' ')}`);
  await eventually('a new worker', async () =>
    (await children('worker')).some((pid) => !workers.includes(pid)),
  );
  await assertTranscodes('by_rtmp');
  assert.equal(await machine.must(state), before);
  for (const encoder of encoders) assert.equal(encoder.process.exitCode, null, encoder.err);
});

step('an instance, a backup and a relay start', async () => {
  await machine.must(`weir backup keygen weir-backup.key
    weir relays add near --public ${RELAY} >/etc/weir/relay.token
    echo OPTIONS=--cluster ${site} --token-file /etc/weir/relay.token --http :8090 \\
      --processes 1 >/etc/weir/relay.env
    systemctl enable --now ${SERVICES}`);
  await assertServes();
});

if (usesArchive) {
  step('no process maps a library of the host', async () => {
    for (const kind of ['worker', 'srt', 'whip', 'pull']) {
      assert.notDeepEqual(await children(kind), [], kind);
    }
    const maps = await machine.must(`
      for pid in $(find /sys/fs/cgroup -path '*/weir*.service/cgroup.procs' -exec cat {} +)
      do cat /proc/$pid/maps || true; done | awk '$2 ~ /x/ && $6 ~ "^/" { print $6 }' | sort -u`);
    assert.match(maps, /libavcodec[^]*libsrt/);
    assert.equal(maps.replace(/^\/opt\/weir\/versions\/.*\n/gm, ''), '');
  });
}

step('a reload keeps the node and the relay running', async () => {
  const before = await mainPids();
  await machine.must('systemctl reload weir weir-relay');
  await eventually('the new relay', () =>
    machine.must('journalctl -u weir-relay | grep relay_replaced'),
  );
  await assertServes();
  assert.deepEqual(await mainPids(), before);
});

step('the streams end', async () => {
  for (const encoder of encoders) encoder.kill();
  await whip.stop();
  await machine.must('weir channel pull by_pull --remove');
});

step('systemd shows the host name for which the node waits, until it resolves', async () => {
  const name = 'irc.example.org';
  const status = () => machine.must('systemctl show --value -p StatusText weir');
  await machine.must(`cp /etc/weir/weir.conf weir.conf
    echo 'listen.irc = ${name}:6667' >>/etc/weir/weir.conf
    systemctl restart --no-block weir`);
  const shown = await eventually('the status', async () => (await status()).trim());
  assert.match(shown, /^Waiting for its host name: .*irc\.example\.org.*listen\.irc/);
  appendFileSync('hosts', `${machine.address} ${name}\n`);
  await machine.must('systemctl start weir; cat weir.conf >/etc/weir/weir.conf');
  await assertServes();
  assert.equal(await status(), '\n');
});

step('the timer replaces an expired certificate', async () => {
  const before = orders();
  await machine.must(`systemctl stop ${UNITS} weir-https`);
  const key = machine.path('/var/lib/weir/https/cert.key');
  await output(
    `openssl req -new -subj /CN=old -addext subjectAltName=DNS:${NAME} -out csr -key`,
    key,
  );
  const expired = await output(
    'openssl x509 -req -in csr -copy_extensions copy -CA acme.pem -CAkey acme.key -days 0',
  );
  for (const file of await words('find /var/lib/weir -name cert.pem')) {
    writeFileSync(machine.path(file), expired);
  }
  await machine.must(`systemctl start ${UNITS}`);
  await assertServes();
  await machine.must('systemctl start weir-https');
  assert.equal(orders(), before + 1);
});

step('the site moves to a new domain, and the timer of the old name keeps that', async () => {
  await machine.must(blocks('domain', 'Move the site')[0]);
  site = `https://${NEW_NAME}`;
  const before = orders();
  await machine.must(`systemctl start weir-https@${NAME} weir-https`);
  assert.equal(orders(), before);
  await assertServes();
  const curl = 'curl -sS --cacert root.pem -H Accept:text/html -o /dev/null -w %{redirect_url}';
  assert.equal(await output(curl, `https://${NAME}/films?a=1`), `${site}/films?a=1`);
});

if (usesArchive) {
  step('an upgrade restarts all services', async () => {
    await machine.must(`cp -r ${ARCHIVE} weir-later; cd weir-later
      echo 99.0 >VERSION; sed -i '/[ /]VERSION$/d' SHA256SUMS; sha256sum VERSION >>SHA256SUMS
      cd; tar -I 'zstd --fast' -cf weir-later.tar.zst weir-later; rm -r weir-later`);
    await assertRestarts(archiveCommands('Install or upgrade', 'weir-later'), /versions\/99\.0-/);
  });

  step('a rollback is refused after a finalization, and works before it', async () => {
    const before = await mainPids();
    await machine.must(`cp /var/lib/weir/node node
      { grep -v ^needs node; echo 'needs Weir 99.0 or later'; } >/var/lib/weir/node`);
    const { code, err } = await machine.run(archiveCommands('Roll back'));
    assert.equal(code, 1);
    assert.match(err, /needs Weir 99\.0 or later: its upgrade is finalized/);
    assert.deepEqual(await mainPids(), before);
    await machine.must('cat node >/var/lib/weir/node');
    await assertRestarts(archiveCommands('Roll back'), /versions\/(?!99\.0-)/);
  });
} else {
  step('an upgrade restarts all services', () =>
    assertRestarts('apt-get install -y --reinstall ./weir_*.deb', /^\/usr\/bin\/weir$/m),
  );
}

if (!usesArchive && ARCHIVE) {
  step('the site moves from the package to the archive, and back', async () => {
    const refusal = await machine.run(archiveCommands('Install or upgrade'));
    assert.match(refusal.err, /the Debian package weir is installed/);
    await assertRestarts(archiveCommands('Replace the Debian package'), /^\/opt\/weir\//);
    assert.match((await machine.run('dpkg -i weir_*.deb')).err, /installed from its archive/);
    await assertRestarts(
      `${archiveCommands('Remove')}apt-get install -y ./weir_*.deb
      systemctl enable --now ${UNITS}`,
      /^\/usr\/bin\/weir$/m,
    );
  });
}

step('the removal leaves only the secrets and the data', async () => {
  await machine.must(usesArchive ? archiveCommands('Remove') : blocks('install', 'Uninstall')[0]);
  assert.equal(await machine.must('systemctl list-units --no-legend "weir*"'), '');
  assert.equal(await machine.must('find /proc -maxdepth 1 -ignore_readdir_race -user weir'), '');
  assert.equal(await machine.must('find /etc /opt /usr -name "weir*" -prune'), '/etc/weir\n');
  const [install] = blocks('install', 'One machine')[0].split(/^weir init/m);
  await machine.must(`${install}systemctl enable --now weir`);
  await eventually('a log-in', () => post('/api/login', ADA));
});
