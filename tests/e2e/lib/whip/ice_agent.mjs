// One side of a stage's pair without a browser: the ICE of a controlling agent, over UDP or TCP.
import { createHmac, randomBytes } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { connect } from 'node:net';
import { until } from '../cluster.mjs';

const [REQUEST, SUCCESS] = [0x0001, 0x0101];
const [USERNAME, INTEGRITY] = [0x0006, 0x0008];
const COOKIE = Buffer.from('2112a442', 'hex');
const FIRST_MEDIA_BYTE = 20;

const be16 = (number) => Buffer.of(number >> 8, number & 255);
const randomText = (length) => randomBytes(length / 2).toString('hex');

function attribute(type, value) {
  return Buffer.concat([be16(type), be16(value.length), value, Buffer.alloc(-value.length & 3)]);
}

function stun(type, id, attributes, password) {
  const signed = Buffer.concat([be16(type), be16(attributes.length + 24), COOKIE, id, attributes]);
  const mac = createHmac('sha1', password).update(signed).digest();
  return Buffer.concat([signed, attribute(INTEGRITY, mac)]);
}

export class IceAgent {
  /** As in StagePairsSide. */
  side = {
    ufrag: randomText(16),
    password: randomText(24),
    peerUfrag: randomText(4),
    peerPassword: randomText(24),
  };
  responses = 0;
  checks = 0;
  media = [];
  isClosed = false;

  constructor(port, transport) {
    this.transport = transport;
    if (transport === 'tcp') this.openTcp(port);
    else this.openUdp(port);
  }

  openUdp(port) {
    const socket = createSocket('udp4').on('message', (packet) => this.take(packet));
    this.send = (packet) => socket.send(packet, port, '127.0.0.1');
    this.close = () => socket.close();
  }

  openTcp(port) {
    const socket = connect({ host: '127.0.0.1', port, noDelay: true });
    let rest = Buffer.alloc(0);
    socket.on('data', (data) => {
      rest = Buffer.concat([rest, data]);
      while (rest.length >= 2 && rest.length >= 2 + rest.readUInt16BE()) {
        this.take(rest.subarray(2, 2 + rest.readUInt16BE()));
        rest = rest.subarray(2 + rest.readUInt16BE());
      }
    });
    socket.on('error', () => socket.destroy()).on('close', () => (this.isClosed = true));
    this.send = (packet) => socket.write(Buffer.concat([be16(packet.length), packet]));
    this.close = () => socket.destroy();
  }

  take(packet) {
    if (packet[0] >= FIRST_MEDIA_BYTE) {
      this.onMedia(packet);
    } else if (packet.readUInt16BE() === SUCCESS) {
      this.responses++;
    } else {
      this.checks++;
      this.send(stun(SUCCESS, packet.subarray(8, 20), Buffer.alloc(0), this.side.peerPassword));
    }
  }

  onMedia(packet) {
    this.media.push(packet);
  }

  request() {
    const { ufrag, peerUfrag, password } = this.side;
    const name = attribute(USERNAME, Buffer.from(`${ufrag}:${peerUfrag}`));
    this.send(stun(REQUEST, randomBytes(12), name, password));
  }

  /** Resolves when the node has replied, and over UDP has checked the path. */
  async connect() {
    const { responses, checks } = this;
    await until('a STUN response', () => {
      if (this.responses > responses && (this.transport === 'tcp' || this.checks > checks)) {
        return true;
      }
      this.request();
      return false;
    });
  }
}
