// Hand-made frames of both protocols, and connections that log in.
import { createHash, createHmac, pbkdf2Sync } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:net';
import { gzipSync } from 'node:zlib';
import { int16, int32, requestFrame, string } from '../../tests/e2e/lib/kafka.mjs';

export const PASSWORD = 'the password of the benchmark';
export const join = (...parts) => Buffer.concat(parts.flat());
export const bytes = (...values) => Buffer.from(values);
export const repeat = (n, item) => Buffer.alloc(n * item.length, item);
export const int64 = (value) => join(int32(value < 0 ? -1 : 0), int32(value));
export const sized = (data) => join(int32(data.length), Buffer.from(data));
export const list = (items) => join(int32(items.length), items);
export const times = (n, ...item) => join(int32(n), repeat(n, join(...item)));
export const varint = (n) => (n < 128 ? bytes(n) : join(bytes(n | 128), varint(n >>> 7)));
export const compact = (text) => join(varint(text.length + 1), Buffer.from(text));
export const compactTimes = (n, ...item) => join(varint(n + 1), repeat(n, join(...item)));
export const kafka = (key, version, ...body) => requestFrame(key, version, 1, ...body);

const CRC_TABLE = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0);
  return crc;
});
const crc32c = (data) => ~data.reduce((crc, b) => CRC_TABLE[(crc ^ b) & 255] ^ (crc >>> 8), -1);

/** Its records have the time 1000. They have `keys` different keys, or none. */
export function batch(count, valueSize, isCompressed = false, keys = 0) {
  const rest = join(varint(2 * valueSize), Buffer.alloc(valueSize + 1));
  const records = Array.from({ length: count }, (_, i) => {
    const key = keys > 0 ? [varint(2 * 4), int32(i % keys)] : bytes(1);
    const head = join(bytes(0, 0), varint(2 * i), key);
    return join(varint(2 * (head.length + rest.length)), head, rest);
  });
  const body = join(
    [int16(Number(isCompressed)), int32(count - 1), int64(1000), int64(1000)],
    [int64(-1), int16(-1), int32(-1), int32(count)],
    isCompressed ? gzipSync(join(records)) : records,
  );
  return join(int64(0), sized(join(int32(0), bytes(2), int32(crc32c(body)), body)));
}

/** A protobuf message from `{ number: value }`. An array repeats its field. */
export function message(fields) {
  const field = (number, value) =>
    typeof value === 'number'
      ? join(varint(number * 8), varint(value))
      : join(varint(number * 8 + 2), varint(value.length), Buffer.from(value));
  return join(
    Object.entries(fields).flatMap(([number, all]) => [all].flat().map((v) => field(number, v))),
  );
}

export function native(type, fields, attachment = bytes()) {
  const head = message(fields);
  const frame = join(Buffer.alloc(24), head);
  frame.writeUInt32LE(frame.length + attachment.length, 4);
  frame.set([1, 0, type, 0, 1], 8);
  frame.writeUInt32LE(head.length, 20);
  frame.writeInt32LE(crc32c(frame.subarray(4)));
  return join(frame, attachment);
}

/** `ask` sends a frame `count` times, and returns the last reply; null if the node has closed. */
async function open(port, sizeOf) {
  const socket = connect(port, '127.0.0.1');
  await once(socket, 'connect');
  const chunks = socket.on('error', () => {})[Symbol.asyncIterator]();
  let unread = bytes();
  async function fill(size) {
    const parts = [unread];
    for (let has = unread.length; has < size; has += parts.at(-1).length) {
      const { value } = await chunks.next().catch(() => ({}));
      if (!value) return false;
      parts.push(value);
    }
    if (parts.length > 1) unread = join(parts);
    return true;
  }
  async function ask(frame, count = 1, replies = count) {
    let reply;
    socket.write(repeat(count, frame));
    for (let i = 0; i < replies; i++) {
      if (!(await fill(8)) || !(await fill(sizeOf(unread)))) return null;
      reply = unread.subarray(0, sizeOf(unread));
      unread = unread.subarray(reply.length);
    }
    return reply;
  }
  return { ask, close: () => socket.destroy() };
}

/** `send` takes a message of SCRAM-SHA-256, and returns a frame with the answer. */
async function logIn(user, send) {
  const hmac = (key, text) => createHmac('sha256', key).update(text).digest();
  const first = `n=${user},r=abcdefgh`;
  const answer = (await send(`n,,${first}`)).toString('latin1');
  const [challenge, nonce, salt, rounds] = /r=(abcdefgh[^,]+),s=([^,]+),i=(\d+)/.exec(answer);
  const salted = pbkdf2Sync(PASSWORD, Buffer.from(salt, 'base64'), Number(rounds), 32, 'sha256');
  const key = hmac(salted, 'Client Key');
  const last = `c=biws,r=${nonce}`;
  const signature = hmac(
    createHash('sha256').update(key).digest(),
    [first, challenge, last].join(),
  );
  const welcome = await send(`${last},p=${key.map((b, i) => b ^ signature[i]).toString('base64')}`);
  if (!welcome?.includes('v=')) throw new Error(`${user} can't log in`);
}

/** Without a user, it does not log in. */
export async function openKafka(node, user) {
  const client = await open(node.ports.kafka, (frame) => 4 + frame.readInt32BE());
  if (user) {
    await client.ask(kafka(17, 1, string('SCRAM-SHA-256')));
    await logIn(user, (text) => client.ask(kafka(36, 0, sized(text))));
  }
  return client;
}

export async function openNative(node, user) {
  const client = await open(node.ports.broker, (frame) => frame.readUInt32LE(4));
  await client.ask(bytes()); // the challenge
  await logIn(user, (text) => client.ask(native(80, { 1: 1, 3: text, 4: text })));
  return client;
}
