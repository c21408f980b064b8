// The archive's installer, each time in a new root. The archives are tiny, and start the program
// under test. ./dev drill has the real archive and the real systemd.
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Child } from '../lib/child.mjs';
import { top, until, weir } from '../lib/cluster.mjs';
import { unpackSources } from '../lib/released.mjs';

const FUNCTIONS = String.raw`
seal() { (cd "$1"; find * -type f ! -name SHA256SUMS | xargs sha256sum >SHA256SUMS); }
script() { mkdir -p "$(dirname "$1")"; printf '#!/bin/sh\n%s\n' "$2" >"$1"; chmod +x "$1"; }
unpack() {
  mkdir -p v$1/{bin,lib/{systemd/system,modules-load.d},share/{weir,man/man1}}
  ( cd v$1
    script bin/weir 'exec /real/weir "$@"'
    cp /real/package/weir-install /usr/bin/sleep bin
    cp /real/package/services.sh share/weir
    cp /real/package/modules.conf lib/modules-load.d/weir.conf
    cp /real/package/weir-relay.service lib/systemd/system
    echo $1 | tee VERSION share/man/man1/weir{,-only$1}.1 >lib/systemd/system/weir-only$1.timer
    ln -s bin/weir-install install )
  seal v$1
}
pack() { # VERSION SCRIPTS
  mkdir -p p$1/{DEBIAN,usr/bin} /var/lib/dpkg
  script p$1/usr/bin/weir 'exec /real/weir "$@"'
  printf 'Package: weir\nVersion: %s\nArchitecture: all\n' $1 >p$1/DEBIAN/control
  for file in $2/{pre,post}{inst,rm}; do
    [ ! -e $file ] || script p$1/DEBIAN/$(basename $file) \
      "$(sed -e '/^\. .*services.sh$/{r '$2/services.sh -e 'd}' $file)"
  done
  dpkg-deb --build p$1
}
systemctl_does() {
  mkdir -p /run/systemd/system
  script /usr/local/sbin/systemctl "echo \"\$*\" >>/root/calls; case \"\$*\" in $1 esac"
}
`;
const ENVIRONMENT = ['/usr/bin/env', '-iC', '/root', 'PATH=/usr/local/sbin:/usr/sbin:/usr/bin'];
const FILES = `find /opt /usr/local /usr/bin/ -path '*weir*' -printf '%p %l\\n' | sort`;
const VERSIONS = 'cat /opt/weir/versions/*/VERSION | xargs';
const INIT = 'weir init --url http://127.0.0.1:80';

/** Root's home has the unpacked versions v1 to v3. */
async function newRoot(t) {
  const folder = mkdtempSync(join(tmpdir(), 'weir-root-'));
  const holder = new Child('unshare', [
    ...['--mount', '--net', '--pid', '--fork', '--kill-child'],
    ...[join(top, 'tests/e2e/hosting/own_root.sh'), folder, weir],
  ]);
  t.after(async () => {
    holder.kill();
    await holder.ended;
    rmdirSync(folder);
  });
  await until('the root', () => holder.out || holder.process.exitCode !== null);
  assert.equal(holder.out, 'ready\n', holder.err);
  const { pid } = holder.process;
  const first = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim();
  const run = async (commands) => {
    const child = new Child('nsenter', [
      ...['--target', first, '--mount', '--net', '--pid', '--root', ...ENVIRONMENT],
      ...['bash', '-ec', `exec 2>&1${FUNCTIONS}${commands}`],
    ]);
    return { ...(await child.ended), out: (child.out + child.err).trim() };
  };
  const must = async (commands) => {
    const { code, out } = await run(commands);
    assert.equal(code, 0, `${commands}\n${out}`);
    return out;
  };
  const refuses = async (commands, cause) => {
    const before = await must(FILES);
    const { code, out } = await run(commands);
    assert.notEqual(code, 0, out);
    assert.match(out, cause);
    assert.equal(await must(FILES), before);
  };
  await must('unpack 1; unpack 2; unpack 3');
  return { run, must, refuses, home: `/proc/${first}/root/root` };
}

test('files get root and open modes, whoever unpacked them with whichever umask', async (t) => {
  const { must } = await newRoot(t);
  await must(`groupadd weir; echo secret >v1/weir.conf; chmod -R go= v1; chown -R nobody v1
    mv v1 'my copy'; umask 077; sh 'my copy/install'; rm -r 'my copy'`);
  assert.equal(await must('find /opt /usr/local ! -user root -o ! -perm -444'), '');
  await must('test ! -e /opt/weir/current/weir.conf; runuser -u weir -- weir --version');
  assert.equal(
    await must('stat -c %a:%U:%G /etc/weir /var/lib/weir /var/backups{,/weir} | xargs'),
    '750:root:weir 700:weir:weir 755:root:root 700:weir:weir',
  );
  assert.match(
    await must('cat /usr/local/lib/systemd/system/weir-relay.service'),
    /^ExecStart=\/opt\/weir\/current\/bin\/weir relay/m,
  );
});

test('it keeps the previous version and those in use, and rolls back once', async (t) => {
  const { must, refuses } = await newRoot(t);
  await must('v1/install');
  const pid = await must('/opt/weir/current/bin/sleep 600 &>/dev/null & echo $!');
  assert.match(await must('v2/install; v3/install'), new RegExp(`run Weir 1; .*: ${pid}$`, 'm'));
  assert.equal(await must(VERSIONS), '1 2 3');
  await refuses('weir-install remove', /stop these processes/);
  await must(`kill ${pid}; v3/install`);
  assert.equal(await must(VERSIONS), '2 3');
  assert.equal(await must('weir-install status'), 'current: 3\nprevious: 2');
  await must('weir-install rollback');
  assert.equal(
    await must('cat /usr/local/{share/man/*/*,lib/*/*/*.timer} | grep -v ^#'),
    '2\n2\n2',
  );
  await refuses('weir-install rollback', /no previous version/);
  await must('rm /opt/weir/current/bin/weir; v2/install; weir --version');
  await must('v3/install; rm /opt/weir/previous/bin/weir; v2/install');
  assert.equal(await must('weir-install status'), 'current: 2\nprevious: 3');
});

test('a refusal names its cause, and changes nothing', async (t) => {
  const { must, refuses } = await newRoot(t);
  await refuses('runuser -u nobody v1/install', /as root/);
  await refuses('v1/install --purge', /does not take '--purge'/);
  await must('useradd --gid users weir');
  await refuses('v1/install', /its group is not weir/);
  await must('userdel weir; script /usr/local/bin/weir true');
  await refuses('v1/install', /another installation/);
  await refuses('v1/install remove --purge', /another installation/);
  await must('rm /usr/local/bin/weir; script /usr/local/bin/dpkg-query "echo installed"');
  await refuses('v1/install', /--replace-package/);
  await refuses('v1/install remove', /apt-get purge/);
  await must('script /usr/local/bin/dpkg false; ! v1/install --replace-package');
  await refuses('v1/install remove', /apt-get purge/);
  await must('rm /usr/local/bin/dpkg-query; v1/install');
  await refuses('flock /run/weir-install.lock v2/install', /another weir-install/);
  await refuses('mount -o remount,size=1m /opt; v2/install', /needs 4 MiB of free space/);
  await refuses('mount -o remount,size=9m,noexec /opt; v2/install', /noexec/);
  await refuses('truncate -s 9 v2/bin/sleep; v2/install', /unpack the archive again/);
  const otherMachine = process.arch === 'x64' ? '\\xb7' : '\\x3e';
  await must(`printf '%18s${otherMachine}\\0' >v3/bin/weir; seal v3`);
  await refuses('v3/install', /archive is for \w+, but this machine is/);
});

test('a disk without room for the units leaves the old version in use', async (t) => {
  const { run, must } = await newRoot(t);
  await must('v1/install; mount -o remount,size=1m /usr/local; ! cat /dev/zero >/usr/local/full');
  assert.match((await run('v2/install')).out, /No space left[^]*not finished/);
  assert.equal(await must('weir-install status'), 'current: 1');
  await must('rm /usr/local/full; v2/install');
});

test('after a kill before any rename or restart, the same command finishes', async (t) => {
  const { run, must } = await newRoot(t);
  await must(String.raw`systemctl_does 'try-restart*) step && echo >/root/restarted ;;'
    script /usr/local/sbin/mv 'step && exec /usr/bin/mv "$@"'
    script /usr/local/sbin/step 'echo >>/root/steps
      [ $(wc -l </root/steps) != "$STEP" ] || kill -9 0'`);
  for (const [start, command] of [
    ['v1/install', 'v2/install'],
    ['v1/install; v2/install', 'weir-install rollback'],
  ]) {
    const reset = `v1/install remove; ${start}; rm steps restarted`;
    await must(`${reset}; ${command}`);
    const expected = await must(FILES);
    const steps = Number(await must('wc -l <steps'));
    assert.ok(steps >= 4);
    for (let step = 1; step <= steps; step++) {
      await must(reset);
      assert.notEqual((await run(`STEP=${step} setsid --fork --wait ${command}`)).code, 0);
      await must(`weir --version; ${command}; test -e restarted`);
      assert.equal(await must(FILES), expected, `${command}, step ${step}`);
    }
  }
});

test('a failed restart is a failure, and a finished installation restarts nothing', async (t) => {
  const { run, must } = await newRoot(t);
  await must(`v1/install; systemctl_does 'try-restart*) exit 1 ;;'`);
  const { code, out } = await run('v2/install');
  assert.equal(code, 1);
  assert.match(out, /a service does not run.*weir-install rollback/);
  await must(`systemctl_does ''; v3/install; weir-install rollback; rm calls; v1/install`);
  assert.doesNotMatch(await must('cat calls'), /restart/);
});

test("a masked unit does not fail an upgrade, and the operator's units stay", async (t) => {
  const { must } = await newRoot(t);
  // Before version 254, systemd refuses try-restart for a masked unit that is named.
  await must(String.raw`systemctl_does 'try-restart*) for unit; do
        [ "$unit" != weir-relay ] && [ "$unit" != weir-relay.service ] || exit 1; done ;;
      stop*) for unit in weir.mount weir-backup.mount weir.service weir-https@a.timer; do
        for pattern; do case $unit in $pattern) echo $unit >>/root/stopped ;; esac; done; done ;;'
    v1/install; v2/install; weir-install remove`);
  assert.equal(await must('xargs <stopped'), 'weir.service weir-https@a.timer');
});

test('the installer says how the service gets a site that root has tried', async (t) => {
  const { run, must } = await newRoot(t);
  const check = 'runuser -u weir -- /usr/bin/weir node --check --config /etc/weir/weir.conf';
  await must(`v1/bin/${INIT}`);
  const commands = (await must('v1/install')).match(/^ {4}.*/gm).join('\n');
  assert.notEqual((await run(check)).code, 0);
  await must(
    `kill $(cat /var/lib/weir/lock); flock /var/lib/weir/lock true\n${commands}\n${check}`,
  );
  assert.equal(await must('stat -c %a:%G /etc/weir/tls/ca.key'), '600:root');
  assert.doesNotMatch(await must('v2/install'), /belongs to root/);
});

test('the package of 0.4 is upgraded, or replaced with its services', async (t) => {
  const { must, refuses, home } = await newRoot(t);
  unpackSources('FORMAT_4_RELEASE', home, ['deploy/package']);
  await must(`pack 1 deploy/package; pack 2 /real/package
    systemctl_does 'list-units*) dpkg -s weir >/dev/null 2>&1 && echo weir@1.service x; true ;;'`);
  const wants = '/etc/systemd/system/timers.target.wants';
  const timer = 'weir-https@example.org.timer';
  for (const upgrade of ['true', 'dpkg -i p2.deb']) {
    await must(`dpkg -i p1.deb; touch /var/lib/weir/data; mkdir -p ${wants}
      ln -s /absent ${wants}/${timer}; ${upgrade}; test -L ${wants}/${timer}`);
    await refuses('v1/install', /--replace-package/);
    await must('v1/install --replace-package; ! dpkg -s weir');
    assert.equal(
      await must('tail -n 3 calls | grep ^--quiet'),
      `--quiet enable ${timer}\n--quiet start weir@1.service`,
    );
    await refuses('dpkg -i p2.deb', /installed from its archive/);
    await must('weir-install remove; test -e /var/lib/weir/data');
  }
});

const markData = (folder, version) =>
  `mkdir -p '${folder}'
  printf 'weir-node 1\\nneeds Weir ${version} or later\\n' >'${folder}/node'`;
const INSTALLED = "dpkg-query -W -f '${Version} ${db:Status-Status}' weir 2>/dev/null";

/** Root's home has packages of 0.4, 0.5 and 0.6, each with the scripts of its release. */
async function newRootWithPackages(t) {
  const root = await newRoot(t);
  for (const [commit, version] of [
    ['FORMAT_4_RELEASE', '0.4.0'],
    ['RELEASED', '0.5.0'],
  ]) {
    unpackSources(commit, root.home, ['deploy/package']);
    await root.must(`pack ${version} deploy/package; rm -r deploy`);
  }
  await root.must('pack 0.6.0 /real/package; dpkg -i p0.6.0.deb');
  return root;
}

test('the package refuses a version that cannot run the data, and stops nothing', async (t) => {
  const { must, refuses } = await newRootWithPackages(t);
  await must(`pack 0.1.0 /real/package; systemctl_does ''; echo weir-node 1 >/var/lib/weir/node`);
  await refuses('dpkg -i p0.1.0.deb', /needs Weir 0\.4 or later/);
  await must(`dpkg -i p0.4.0.deb; dpkg -i p0.6.0.deb; ${markData('/var/lib/weir', '0.5')}`);
  await refuses('dpkg -i p0.4.0.deb', /needs Weir 0\.5 or later/);
  await must('dpkg -i p0.5.0.deb; dpkg -i p0.6.0.deb; rm -f calls /var/lib/weir/node');
  for (const [line, folder] of [
    ['', '/var/lib/weir'],
    ['node.data=/srv/a  # a disk', '/srv/a/instance-2'],
    [' node.data = "/srv/b #2"', '/srv/b #2'],
    ['node.data = data', '/etc/weir/data'],
  ]) {
    await must(`echo '${line}' >/etc/weir/weir.conf; ${markData(folder, '0.6')}`);
    for (const version of ['0.4.0', '0.5.0']) {
      await refuses(`dpkg -i p${version}.deb`, /needs Weir 0\.6 or later.*rollback\.md/);
      assert.equal(await must(INSTALLED), '0.6.0 installed');
    }
    await must(`test ! -e calls; rm '${folder}/node'`);
  }
  await must(`${markData('/etc/weir/data', '0.6')}; dpkg -i p0.6.0.deb; dpkg -r weir`);
  await must(`dpkg -i p0.6.0.deb; dpkg --purge weir; ${markData('/etc/weir/data', '0.10')}`);
  await refuses('dpkg -i p0.6.0.deb', /needs Weir 0\.10 or later/);
});

test('renewals survive a rollback of the package, and the next upgrade', async (t) => {
  const { must } = await newRootWithPackages(t);
  const timers = () => must("find /etc/systemd/system -name 'weir-https*' -printf '%f\\n'");
  await must(`mkdir -p /etc/systemd/system; cp /real/package/weir-https* /usr/lib/systemd/system
    echo 'site.url = https://live.example.org:8443' >/etc/weir/weir.conf
    systemctl enable weir-https.timer; dpkg -i p0.5.0.deb; dpkg -i p0.6.0.deb`);
  assert.equal(await timers(), 'weir-https.timer');
  await must('dpkg -i p0.4.0.deb; dpkg -i p0.6.0.deb');
  assert.equal(await timers(), 'weir-https@live.example.org.timer');

  await must(`systemctl disable weir-https@.timer; systemctl enable weir-https.timer
    mkdir /var/lib/weir/https; echo '{"main":"tv.example.org"}' >/var/lib/weir/https/plan
    dpkg -i p0.4.0.deb`);
  assert.equal(await timers(), 'weir-https@tv.example.org.timer');

  // The package of 0.5 leaves the link to a timer that 0.4 lacks.
  await must(`systemctl disable weir-https@.timer; systemctl enable weir-https.timer
    systemctl_does ''; hash -r; dpkg -i p0.6.0.deb; grep -x 'start weir-https.timer' calls`);
});

test("it works with BusyBox's programs", async (t) => {
  const { must } = await newRoot(t);
  await must(`mkdir /usr/local/sbin; busybox --install -s /usr/local/sbin
    busybox sh v1/install; busybox sh v2/install; busybox sh /usr/bin/weir-install rollback`);
  assert.equal(await must('weir-install status'), 'current: 1');
  await must('busybox sh v1/install remove --purge; rm -r /usr/local/sbin');
  assert.equal(await must(FILES), '');
});

test('a version must accept the node, whose data stay until they are purged', async (t) => {
  const { must, refuses } = await newRoot(t);
  await must(`v1/install; ${INIT} --no-start; cp /etc/weir/weir.conf .`);
  await refuses('echo no.such = 1 >>/etc/weir/weir.conf; v2/install', /no\.such[^]*--no-check/);
  await must(`v2/install --no-check; cp weir.conf /etc/weir; cd /var/lib/weir
    printf 'weir-node 1\\nid 1\\nname n1\\nneeds Weir 99.0 or later\\n' >node; chown weir node`);
  for (const command of ['weir-install rollback', 'v1/install --no-check']) {
    await refuses(command, /needs Weir 99\.0 or later: its upgrade is finalized/);
  }
  await must('weir-install remove; test -e /var/lib/weir/node -a -e /etc/weir/weir.conf');
  assert.equal(await must(FILES), '');
  await must('mkdir -p /var/backups/weir/kept; v1/install remove --purge');
  assert.equal(await must('find /etc /var -name weir'), '/var/backups/weir');
});

test('a read-only /usr gets no link, and SELinux its labels', async (t) => {
  const { must } = await newRoot(t);
  await must(`mkdir -p /sys/fs/selinux; touch /sys/fs/selinux/enforce
    script /sbin/restorecon 'echo "$*" >>/root/labels'; mount -o remount,bind,ro /usr
    v1/install; /usr/local/bin/${INIT}`);
  assert.match(await must('cat labels'), /versions\/1-[^]*lib\/systemd[^]*\/var\/lib\/weir$/);
});

test('behind a proxy, the advice for ufw does not open the HTTP port to everyone', async (t) => {
  const { must } = await newRoot(t);
  await must(`v1/install; mkdir /etc/ufw; echo ENABLED=yes >/etc/ufw/ufw.conf
    ip address add 10.0.0.1/32 dev lo`);
  const printed = await must('weir init --url http://10.0.0.1:80 --proxy 127.0.0.1');
  assert.match(printed, /ufw allow 1935\/tcp\n[^]*from NETWORK to any port 8080\n/);
  assert.doesNotMatch(printed, /allow 8080/);
});

test('without systemd, a node runs as weir on port 80; ufw is explained', async (t) => {
  const { must } = await newRoot(t);
  await must(`v1/install; mkdir /etc/ufw; echo ENABLED=yes >/etc/ufw/ufw.conf
    ip address add 10.0.0.1/32 dev lo`);
  const printed = await must('weir init --url http://10.0.0.1:80 --set log.shards=2');
  assert.match(printed, /ufw allow 80\/tcp\n[^]*1945\/udp\n[^]*from NETWORK to any port 8101\n/);
  assert.match(printed, /ufw allow 1945\/tcp\n/);
  assert.doesNotMatch(printed, /allow 7101/);
  const status = await must('cat /proc/$(cat /var/lib/weir/lock)/status');
  assert.match(status, new RegExp(`^Uid:(\t${await must('id -u weir')}){4}$`, 'm'));
  assert.match(status, /^CapPrm:\t0+400$[^]*^NoNewPrivs:\t1$/m);
});

test('weir init notices a missing unit, and firewalld', async (t) => {
  const { run, must, refuses } = await newRoot(t);
  await must(`v1/install; systemctl_does 'show*) echo LoadState=not-found ;;'`);
  await refuses(INIT, /the service weir is not installed/);
  await must(`ip address add 10.0.0.1/32 dev lo
    systemctl_does '*firewalld) echo LoadState=loaded; echo ActiveState=active ;; *) exit 1 ;;'`);
  const { out } = await run('weir init --url 10.0.0.1');
  assert.match(out, /--add-port=8080\/tcp[^]*address=NETWORK port port=7101 [^]*--reload/);
});
