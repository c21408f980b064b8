// Hardware encoders, with the real FFmpeg and libva, and the stand-ins for drivers in gpu/.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Child } from '../lib/child.mjs';
import { Cluster, top, until, weir } from '../lib/cluster.mjs';
import { makeClip, send } from '../lib/inputs.mjs';
import { studio } from '../lib/recording.mjs';
import { ffmpeg } from '../uploads/upload.mjs';
import { childOf, childrenOf, procFile } from './workers.mjs';

const NVIDIA = ['nvidiactl', 'nvidia0', 'nvidia1'];
const INTEL = ['dri/renderD129', 'dri/renderD130'];
const DRIVERS = {
  LD_LIBRARY_PATH: '/run/gpu',
  LIBVA_DRIVER_NAME: 'test',
  LIBVA_DRIVERS_PATH: '/run/gpu',
  CUDA_VISIBLE_DEVICES: '0,1',
};

const dir = fs.mkdtempSync(join(tmpdir(), 'weir-gpu-'));
const write = (name, text) => fs.writeFileSync(join(dir, name), text, { mode: 0o755 });
after(() => fs.rmSync(dir, { recursive: true }));

function compile(source, name, ...more) {
  const path = join(top, 'tests/e2e/hosting/gpu', source);
  execFileSync('cc', ['-shared', '-fPIC', `-Wl,-soname,${name}`, '-o', name, path, ...more], {
    cwd: dir,
  });
}

before(async () => {
  fs.chmodSync(dir, 0o755);
  const loader = fs.readFileSync('/usr/include/ffnvcodec/dynlink_loader.h', 'utf8');
  const calls = [...new Set(loader.match(/(?<=")cu[A-Z]\w+/g))];
  write(
    'other_calls.c',
    calls.map((call) => `__attribute__((weak)) int ${call}(){return 0;}`).join('\n'),
  );
  compile('cuda.c', 'libcuda.so.1', 'other_calls.c');
  compile('nvidia.c', 'libnvidia-encode.so.1');
  compile('vaapi.c', 'libva-drm.so.2', '-lva');
  fs.symlinkSync('libva-drm.so.2', join(dir, 'test_drv_video.so'));
  await ffmpeg('-f lavfi -i color=size=320x180 -frames:v 1 -bf 0 frame.h264', dir);
});

/** A wrapper for commands. Their /dev has these devices, for the group `video`. */
function machineWith(devices, more = []) {
  const steps = [
    'mount -t tmpfs none /run',
    'mkdir /run/gpu',
    `mount --bind ${dir} /run/gpu`,
    'mount -t tmpfs none /dev',
    'mkdir /dev/dri',
    'mknod -m 666 /dev/null c 1 3',
    'mknod -m 666 /dev/urandom c 1 9',
    ...devices.map((name) => `mknod -m 660 /dev/${name} c 1 5; chgrp video /dev/${name}`),
    ...more,
  ];
  return ['unshare', '-m', 'sh', '-ec', `${steps.join('; ')}; exec "$@"`, 'sh'];
}

async function doctor(devices, circumstances = {}) {
  const { fault = '', options = '', env = DRIVERS, unit, steps = [] } = circumstances;
  write('fault', fault);
  write(
    'weir.conf',
    `node.name = n1
node.data = ${dir}/data
cluster.secret = the-secret-of-the-cluster
cluster.node = n1 id=1 peer=127.0.0.1:1 broker=127.0.0.1:2 http=127.0.0.1:3 rtmp=127.0.0.1:4
${options}\n`,
  );
  write('systemctl', `#!/bin/sh\necho 'LoadState=loaded\nUser=nobody\n${unit}'\n`);
  const systemd = [
    'mkdir -p /run/systemd/system /run/etc/weir',
    `ln -s ${dir}/weir.conf /run/etc/weir`,
    'mount -t overlay none -o lowerdir=/run/etc:/etc /etc',
    'PATH=/run/gpu:$PATH',
  ];
  const [first, ...rest] = machineWith(devices, unit ? [...systemd, ...steps] : steps);
  const args = `doctor encoders --json --timeout 25000 --config ${dir}/weir.conf`.split(' ');
  const child = new Child(first, [...rest, weir, ...args], { env: { ...process.env, ...env } });
  await child.ended;
  assert.equal(child.err, '');
  const { findings } = JSON.parse(child.out);
  return findings.map(({ status, text, remedy }) => `${status}: ${text} ${remedy}`).join('\n');
}

const finds = async (pattern, ...args) => assert.match(await doctor(...args), pattern);

test('the doctor encodes a frame with the encoder that the node would choose', async () => {
  await finds(/^unused: no GPU was found.*\ngood: libx264 has encoded a frame in the sandbox/, []);
  await finds(/^good: h264_nvenc has/, NVIDIA);
  await finds(/^good: h264_vaapi has/, INTEL);
  const options = 'media.encoder_device = renderD129';
  await finds(/^good: h264_vaapi:.dev.dri.renderD129 has/, [...NVIDIA, ...INTEL], { options });
  await finds(/^warning: h264_vaapi works, .*constant quantizer/, INTEL, { fault: 'quantizer' });
});

test('the doctor reports the messages of FFmpeg, the driver and the sandbox', async () => {
  await finds(/^problem: .*there is no GPU 0/, [], { options: 'media.encoder = h264_vaapi' });
  await finds(/^warning: .*Cannot open a VA display from DRM device/, INTEL, { env: {} });
  await finds(/^warning: .*Failed to initialise VAAPI/, INTEL, {
    env: { ...DRIVERS, LIBVA_DRIVER_NAME: 'absent' },
  });
  await finds(/^warning: .*the GPU is too hot/, NVIDIA, { fault: 'error' });
  await finds(/^warning: .*the GPU is too hot/, INTEL, { fault: 'error' });
  const options = 'media.encoder_device = 1';
  await finds(/^problem: .*the sandbox refused .dev.dri.renderD129/, INTEL, { options });
});

test('the doctor survives a driver that crashes or hangs', async () => {
  await finds(/^warning: .*the worker ended .*it printed: /, NVIDIA, { fault: 'crash' });
  await finds(/^warning: .*the worker hangs.*a frame in the sandbox/, NVIDIA, { fault: 'hang' });
});

test('the doctor has the user, groups, variables and devices of the service', async () => {
  const variables = Object.entries(DRIVERS).map((pair) => pair.join('='));
  const unit = `Environment="A=b c" ${variables.join(' ')}`;
  await finds(/user nobody: .*renderD129: Permission denied/, INTEL, { unit });
  const withGroups = { unit: `${unit}\nSupplementaryGroups=render video`, env: {} };
  await finds(/^good: h264_vaapi .*user nobody/, INTEL, withGroups);
  await finds(/^unused: .*sees no devices.*\ngood: libx264/, INTEL, { unit: 'PrivateDevices=yes' });
});

test('the doctor recommends only groups that exist', async () => {
  const withGroups = (...names) => {
    write('group', names.map((name, i) => `${name}:x:${i + 44}:\n`).join(''));
    return { unit: 'PrivateDevices=yes', steps: [`mount --bind ${dir}/group /etc/group`] };
  };
  await finds(/SupplementaryGroups=render video under/, INTEL, withGroups('video', 'render'));
  await finds(/SupplementaryGroups=video under/, INTEL, withGroups('video'));
  await finds(/PrivateDevices=no under/, INTEL, withGroups());
});

test('QSV passes over the GPUs of other vendors', async () => {
  const vendor = (node, id) => {
    const folder = `/sys/class/drm/${node}/device`;
    return `mkdir -p ${folder}; echo ${id} >${folder}/vendor`;
  };
  const steps = [
    'mount -t tmpfs none /sys/class',
    vendor('renderD129', '0x1002'),
    vendor('renderD131', '0x8086'),
  ];
  const options = 'media.encoder = h264_qsv';
  await finds(/^problem: .*no GPU 0: 0 Intel devices/, ['dri/renderD129'], { options, steps });
  await finds(/^problem: .*archive and the image have no QSV/, [], { options });
  steps.push('mkdir /dev/dri/renderD131'); // no stand-in has QSV, so an error shows the choice
  await finds(/^problem: .*renderD131: Is a directory/, ['dri/renderD129'], { options, steps });
});

test('the doctor takes the variables of a running node, but not of another user', async (t) => {
  const lock = join(dir, 'data/lock');
  fs.mkdirSync(join(dir, 'data'));
  t.after(() => fs.rmSync(join(dir, 'data'), { recursive: true }));
  async function findsWithNodeOf(user, pattern) {
    fs.writeFileSync(lock, '');
    const args = ['--reuid', user, 'flock', '--no-fork', lock, 'sh', '-c', 'echo; exec cat'];
    const env = { ...process.env, ...DRIVERS };
    const holder = new Child('setpriv', args, { env, stdio: 'pipe' });
    t.after(() => holder.kill());
    await until('the lock', () => holder.out !== '');
    fs.writeFileSync(lock, String(holder.process.pid));
    await finds(pattern, INTEL, { env: {} });
    holder.kill();
    await holder.ended;
  }
  await findsWithNodeOf('root', /^good: h264_vaapi .*user root/);
  await findsWithNodeOf('nobody', /^warning: .*user root: .*Cannot open a VA display/);
});

test('a stream uses the chosen GPU, and x264 when that fails', async (t) => {
  write('fault', '');
  const prepare = (node) => {
    node.machine = { wrapper: machineWith(NVIDIA), env: { ...DRIVERS, NVIDIA_API_KEY: 'secret' } };
  };
  const config = 'media.ladder = 180p\nmedia.encode = always\nmedia.encoder_device = 1';
  const cluster = await Cluster.start(config, undefined, 1, { prepare });
  t.after(() => cluster.stop());
  const [node] = cluster.nodes;
  const log = () => fs.readFileSync(node.log, 'utf8');
  const codecs = '-s 640x360 -r 10 -c:v libx264 -preset ultrafast -c:a aac'.split(' ');
  const clip = await makeClip(join(dir, 'clip.mp4'), codecs);
  async function goLive(name) {
    send(clip, `${node.rtmp}/${(await studio(cluster, name)).key}`);
    const playlist = async () => (await node.get(`/hls/${name}/180p.m3u8`)).text();
    await until('a segment', async () => /#EXTINF/.test(await playlist()));
  }

  await goLive('ann');
  await until('frames', () => log().split('driver: a frame in the sandbox').length > 20);
  assert.match(log(), /driver: uses .dev.nvidia1/);
  assert.doesNotMatch(log(), /outside the sandbox|x264/);
  const worker = childOf(node, 'worker:h264_nvenc:1');
  const variables = procFile(worker, 'environ').split('\0').filter(Boolean);
  assert.deepEqual(Object.fromEntries(variables.map((one) => one.split('='))), DRIVERS);
  const [broker] = childrenOf(worker);
  assert.equal(procFile(broker, 'comm'), 'weir-devices\n');

  write('fault', 'error');
  await goLive('bob');
  assert.match(log(), /worker_warning channel=bob .*the GPU is too hot.*x264 is used/);
  process.kill(Number(worker), 'SIGKILL');
  await until('the end of the broker', () => procFile(broker, 'cmdline') === '');
});
