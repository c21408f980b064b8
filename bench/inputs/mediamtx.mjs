// MediaMTX on loopback: as the peer, and as the RTSP server of the cameras.
import * as fs from 'node:fs';
import { join } from 'node:path';
import { freePorts, until } from '../../tests/e2e/lib/cluster.mjs';
import { start, sum } from '../lib/run.mjs';

const QUIET = {
  logLevel: 'error',
  rtsp: false,
  rtmp: false,
  srt: false,
  hls: false,
  webrtc: false,
};

async function freeAddresses(n) {
  return (await freePorts(n)).map((port) => `127.0.0.1:${port}`);
}

async function startWith(file, settings) {
  const [apiAddress] = await freeAddresses(1);
  const config = { ...QUIET, api: true, apiAddress, paths: { all_others: {} }, ...settings };
  fs.writeFileSync(file, JSON.stringify(config));
  const { pid } = start('mediamtx', [file]);
  async function api(path, body) {
    const options = body && { method: 'POST', body: JSON.stringify(body) };
    const answer = await fetch(`http://${apiAddress}/v3/${path}`, options);
    if (!answer.ok) throw new Error(`MediaMTX, ${path}: ${await answer.text()}`);
    return answer.json();
  }
  await until('MediaMTX', () => api('paths/list'));
  return { pid, api };
}

export async function startRtspServer(dir) {
  const [rtspAddress] = await freeAddresses(1);
  const settings = { rtsp: true, rtspAddress, rtspTransports: ['tcp'] };
  const { api } = await startWith(join(dir, 'cameras.yml'), settings);
  return {
    urlOf: (name) => `rtsp://${rtspAddress}/${name}`,
    hasStream: async (name) => (await api(`paths/get/${name}`)).ready,
  };
}

function bytesBelow(path) {
  const stat = fs.statSync(path);
  if (!stat.isDirectory()) return stat.size;
  return sum(fs.readdirSync(path), (name) => bytesBelow(join(path, name)));
}

/** It makes LL-HLS of every stream, and records it. Its parts are as long as Weir's. */
export async function startPeer(dir) {
  const [hlsAddress, webrtcAddress, webrtcLocalUDPAddress] = await freeAddresses(3);
  const recordings = join(dir, 'mediamtx');
  const { pid, api } = await startWith(join(dir, 'peer.yml'), {
    hls: true,
    hlsAddress,
    hlsAlwaysRemux: true,
    hlsPartDuration: '500ms',
    webrtc: true,
    webrtcAddress,
    webrtcLocalUDPAddress,
    webrtcIPsFromInterfaces: false,
    webrtcAdditionalHosts: ['127.0.0.1'],
    pathDefaults: { record: true, recordPath: `${recordings}/%path/%s-%f` },
  });
  return {
    name: 'mediamtx',
    pid,
    whip: (name) => ({ url: `http://${webrtcAddress}/${name}/whip` }),
    pull: (name, source) => api(`config/paths/add/${name}`, { source, rtspTransport: 'tcp' }),
    playlistOf: (name) => `http://${hlsAddress}/${name}/index.m3u8`,
    storedBytes: () => bytesBelow(recordings),
  };
}
