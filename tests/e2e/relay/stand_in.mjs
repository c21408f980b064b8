// A test that holds a relay's token. Unlike the program, it goes on after a revocation.
import { request } from 'node:http';
import { until } from '../lib/cluster.mjs';

export const TYPES = { hello: 1, welcome: 2, purge: 5, relays: 6, report: 7 };
export const LINKS = {
  control: 'weir-control/1',
  rooms: 'weir-rooms-1',
  commands: 'weir-commands-1',
};
const HEADER_BYTES = 24;

export const asItself = (token) => ({ 'X-Weir-Relay': token, 'X-Weir-Relay-Link': token });

export async function addRelay(cluster, name, members = {}) {
  const body = { name, public: `http://${name}.localhost`, ...members };
  return (await cluster.admin('POST', '/api/admin/relays', body)).token;
}

/** Resolves with `status`, and with `socket` or with `headers` and `text`. */
export function ask(server, path, headers = {}, { body, ...options } = {}) {
  return new Promise((done, fail) => {
    const asking = request(server.inner + path, { headers, agent: false, ...options }, (got) => {
      let text = '';
      got.on('data', (piece) => (text += piece)).on('error', fail);
      got.on('end', () => done({ status: got.statusCode, headers: got.headers, text }));
    });
    asking.on('upgrade', (got, socket) => done({ status: got.statusCode, socket }));
    asking.on('error', fail).end(body);
  });
}

/** On a busy machine, a server may fail to confirm itself at first. */
export function answer(...what) {
  return until(`an answer to ${what[1]}`, async () => {
    const got = await ask(...what);
    return got.status !== 503 && got;
  });
}

export function askForLink(server, kind, headers) {
  const upgrade = { Connection: 'Upgrade', Upgrade: LINKS[kind] };
  return answer(server, `/api/relay/${kind}`, { ...upgrade, ...headers });
}

function crc32c(bytes) {
  let crc = ~0;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0);
  }
  return ~crc >>> 0;
}

function frameOf(type, head) {
  const frame = Buffer.concat([Buffer.alloc(HEADER_BYTES), head]);
  frame.writeUInt32LE(frame.length, 4);
  frame[8] = 1; // the version
  frame.writeUInt16LE(type, 10);
  frame.writeUInt32LE(head.length, 20);
  frame.writeUInt32LE(crc32c(frame.subarray(4)), 0);
  return frame;
}

/** Repeats the frame, so that the link does not end for its silence. */
async function openLink(server, kind, headers, beat) {
  const socket = await until(kind, async () => (await askForLink(server, kind, headers)).socket);
  const timer = setInterval(() => socket.write(beat), 300);
  socket.on('error', () => {}).on('end', () => socket.destroy());
  return socket.on('close', () => clearInterval(timer));
}

export async function openFeed(server, headers) {
  return (await openLink(server, 'rooms', headers, frameOf(1, Buffer.alloc(18)))).resume();
}

/** `claims` are more members of its hello and its reports. `received` grows. */
export async function openControl(node, token, claims = {}) {
  const message = (type, head) => frameOf(type, Buffer.from(JSON.stringify(head)));
  const socket = await openLink(node, 'control', asItself(token), message(TYPES.report, claims));
  const received = [];
  let rest = Buffer.alloc(0);
  socket.on('data', (piece) => {
    rest = Buffer.concat([rest, piece]);
    while (rest.length >= HEADER_BYTES && rest.length >= rest.readUInt32LE(4)) {
      const head = rest.subarray(HEADER_BYTES, HEADER_BYTES + rest.readUInt32LE(20));
      received.push({ type: rest.readUInt16LE(10), ...JSON.parse(head) });
      rest = rest.subarray(rest.readUInt32LE(4));
    }
  });
  const receives = (type, matches = () => true) =>
    until(`a message of type ${type}`, () => received.find((m) => m.type === type && matches(m)));
  socket.write(message(TYPES.hello, { version: '1', announcement: '', ...claims }));
  return { socket, received, receives, welcome: await receives(TYPES.welcome) };
}
