// Captures the IPv4 packets that the router sends to a machine.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Child } from '../lib/child.mjs';
import { until } from '../lib/cluster.mjs';

const FILE_HEADER_BYTES = 24;
const RECORD_HEADER_BYTES = 16;
const ETHERNET_HEADER_BYTES = 14;
const PROTOCOLS = { 6: 'tcp', 17: 'udp' };
const STUN_COOKIE = Buffer.from('2112a442', 'hex');
const STUN_HEADER_BYTES = 20;

function readPackets(file) {
  const packets = [];
  for (let at = FILE_HEADER_BYTES; at < file.length;) {
    const end = at + RECORD_HEADER_BYTES + file.readUInt32LE(at + 8);
    const bytes = file.subarray(at + RECORD_HEADER_BYTES + ETHERNET_HEADER_BYTES, end);
    packets.push({
      bytes,
      source: bytes.subarray(12, 16).join('.'),
      protocol: PROTOCOLS[bytes[9]],
    });
    at = end;
  }
  return packets;
}

/** Returns a function that ends the capture, and returns `{ bytes, source, protocol }` of each. */
export async function capture(machine) {
  const file = join(dirname(machine.disk), 'packets');
  const options = '--immediate-mode -B 16384 -Z root -Q out'.split(' ');
  const tcpdump = new Child('tcpdump', [...options, '-i', machine.device, '-w', file, 'ip']);
  await until('the start of tcpdump', () => tcpdump.err.includes('listening on'));
  return async () => {
    tcpdump.kill('SIGINT');
    await tcpdump.ended;
    assert.match(tcpdump.err, /^0 packets dropped by kernel/m);
    return readPackets(readFileSync(file));
  };
}

/** The attributes of the packet's STUN messages. Over TCP, it can have several. */
function stunAttributesOf(bytes) {
  const all = [];
  for (let at = bytes.indexOf(STUN_COOKIE, 4); at >= 0; at = bytes.indexOf(STUN_COOKIE, at + 1)) {
    const start = at - 4 + STUN_HEADER_BYTES;
    all.push(bytes.subarray(start, start + bytes.readUInt16BE(at - 2)));
  }
  return all;
}

/** Whether the packet has the address as its source, as text, or in a STUN message. Encrypted data
 * would have any four bytes by chance, so it looks for those only in STUN. */
export function reveals({ bytes, source }, address) {
  const plain = Buffer.from(address.split('.').map(Number));
  const masked = plain.map((byte, i) => byte ^ STUN_COOKIE[i]);
  const inStun = (attributes) => attributes.includes(plain) || attributes.includes(masked);
  return source === address || bytes.includes(address) || stunAttributesOf(bytes).some(inStun);
}
