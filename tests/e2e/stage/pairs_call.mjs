// The call `stage_pairs`, as a room makes it (proto/calls/stage.proto).
import assert from 'node:assert/strict';

function varint(number) {
  return number < 128 ? [number] : [(number & 127) | 128, ...varint(number >> 7)];
}

function field(number, value) {
  if (typeof value === 'number') return [number << 3, ...varint(value)];
  const bytes = Buffer.from(value);
  return [(number << 3) | 2, ...varint(bytes.length), ...bytes];
}

/** The values of each field by its number: a BigInt or a Buffer. */
function decode(message) {
  const fields = {};
  let at = 0;
  const readVarint = () => {
    const byte = BigInt(message[at++]);
    return byte < 128n ? byte : byte - 128n + 128n * readVarint();
  };
  while (at < message.length) {
    const tag = Number(readVarint());
    let value = readVarint();
    if (tag % 8 === 2) {
      value = message.subarray(at, at + Number(value));
      at += value.length;
    }
    (fields[tag >> 3] ??= []).push(value);
  }
  return fields;
}

function encodePair(agents) {
  return agents.flatMap(({ side }) => {
    const texts = [side.ufrag, side.password, side.peerUfrag, side.peerPassword];
    const encoded = texts.flatMap((text, i) => field(i + 1, text));
    return field(2, encoded);
  });
}

function describeCandidate(message) {
  const { 1: host, 2: port, 3: isTcp } = decode(message);
  return `${isTcp ? 'tcp' : 'udp'} ${host}:${port}`;
}

/** `pairs` has two IceAgents each. Returns the candidates of one page, and the process's id. */
export async function callPairs(node, { room, version, pairs }) {
  const body = Buffer.from([
    ...field(1, 'talk'),
    ...field(2, room),
    ...field(3, version),
    ...pairs.flatMap((agents) => field(4, encodePair(agents))),
    ...field(5, field(1, '127.0.0.1:1')),
  ]);
  const headers = { 'x-weir-secret': node.cluster.secret };
  const response = await node.fetch('/internal/calls/stage_pairs', {
    method: 'PUT',
    headers,
    body,
  });
  assert.equal(response.status, 200);
  const reply = decode(Buffer.from(await response.arrayBuffer()));
  const candidates = decode(reply[1][0])[1] ?? [];
  return { candidates: candidates.map(describeCandidate), process: reply[2][0] };
}
