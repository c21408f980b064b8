// Any request of Kafka's protocol as an object, for versions that no packaged client sends. The
// layouts are read from proto/kafka/table, which golden files check. INT64 values are BigInts.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import Decoder from 'kafkajs/src/protocol/decoder.js';
import Encoder from 'kafkajs/src/protocol/encoder.js';
import { top } from '../lib/cluster.mjs';
import { rawConnection, requestFrame } from '../lib/kafka.mjs';

const FOLDER = join(top, 'proto/kafka/table');
const TABLE = readdirSync(FOLDER)
  .map((file) => readFileSync(join(FOLDER, file), 'utf8'))
  .join('');
const NUMBERS = { BOOL: 'Boolean', INT8: 'Int8', INT16: 'Int16', INT32: 'Int32' };
const ELEMENTS = { ARRAY: 'STRUCT', INT32S: 'INT32', INT64S: 'INT64', STRINGS: 'STRING' };
const NAMED_NUMBERS = { INT32_MAX: 2 ** 31 - 1, INT32_MIN: -(2 ** 31), true: 1 };

function parseField(row) {
  const [listed, name, type] = row.match(/\w+/g);
  const kind = row.includes('OPTIONAL') ? 'OPTIONAL' : listed;
  const option = (word, otherwise) => {
    const text = new RegExp(` ${word}\\((.+?)\\)`).exec(row)?.[1];
    return text === undefined ? otherwise : (NAMED_NUMBERS[text] ?? Number(text));
  };
  const [since, last] = [option('SINCE', 0), option('UNTIL', Infinity)];
  const empty = row.includes('NULLABLE') ? null : '';
  return { kind, name, type, since, last, tag: option('TAG'), initial: option('DEFAULT', empty) };
}

const STRUCTS = new Map(
  [...TABLE.matchAll(/^KAFKA_STRUCT\((\w+),\n((?: +\(.*\n)+)/gm)].map(([, name, rows]) => [
    name,
    rows.trim().split('\n').map(parseField),
  ]),
);

class Layout {
  constructor(api, version) {
    const row = new RegExp(`(\\w+),\\s+"${api}",\\s+(\\d+),\\s+\\d+,\\s+\\d+,\\s+(\\w+)`);
    const [, name, key, flexibleSince] = row.exec(TABLE);
    Object.assign(this, { name, key: Number(key), version });
    this.isFlexible = version >= Number(flexibleSince);
  }

  fields(type) {
    return STRUCTS.get(type).filter((f) => f.since <= this.version && this.version <= f.last);
  }

  write(out, { kind, type }, value) {
    if (kind in NUMBERS) {
      out[`write${NUMBERS[kind]}`](Number(value));
    } else if (kind === 'INT64') {
      out.writeInt64(BigInt(value));
    } else if (kind === 'UUID') {
      out.writeBuffer(value || Buffer.alloc(16));
    } else if (kind === 'STRUCT') {
      for (const field of this.fields(type).filter(({ tag }) => tag === undefined)) {
        this.write(out, field, value[field.name] ?? field.initial);
      }
      if (this.isFlexible) out.writeUVarInt(0);
    } else if (value === null) {
      this.writeLength(out, kind, -1);
    } else if (kind in ELEMENTS) {
      this.writeLength(out, kind, value.length);
      for (const element of value) this.write(out, { kind: ELEMENTS[kind], type }, element);
    } else {
      this.writeLength(out, kind, Buffer.byteLength(value));
      out.writeBuffer(Buffer.from(value));
    }
  }

  writeLength(out, kind, length) {
    if (this.isFlexible) out.writeUVarInt(length + 1);
    else if (kind.endsWith('STRING')) out.writeInt16(length);
    else out.writeInt32(length);
  }

  read(input, { kind, type }) {
    if (kind in NUMBERS) return input[`read${NUMBERS[kind]}`]();
    if (kind === 'FLOAT64') return input.readDouble();
    if (kind === 'INT64') return input.readBytes(8).readBigInt64BE();
    if (kind === 'UUID') return input.readBytes(16);
    if (kind === 'OPTIONAL' && input.readInt8() < 0) return null;
    if (kind === 'STRUCT' || kind === 'OPTIONAL') return this.readStruct(input, this.fields(type));
    const length = this.readLength(input, kind);
    if (length < 0) return null;
    if (kind in ELEMENTS) {
      return Array.from({ length }, () => this.read(input, { kind: ELEMENTS[kind], type }));
    }
    const bytes = input.readBytes(length);
    return kind.endsWith('STRING') ? bytes.toString() : bytes;
  }

  readLength(input, kind) {
    if (this.isFlexible) return input.readUVarInt() - 1;
    return kind.endsWith('STRING') ? input.readInt16() : input.readInt32();
  }

  readStruct(input, fields) {
    const value = {};
    for (const field of fields.filter(({ tag }) => tag === undefined)) {
      value[field.name] = this.read(input, field);
    }
    for (let left = this.isFlexible ? input.readUVarInt() : 0; left > 0; left--) {
      const number = input.readUVarInt();
      const field = fields.find(({ tag }) => tag === number);
      value[field.name] = this.read(new Decoder(input.readBytes(input.readUVarInt())), field);
    }
    return value;
  }
}

export const connectTo = (port) => rawConnection({ ports: { kafka: port } });

export function send(socket, api, version, body) {
  const layout = new Layout(api, version);
  const out = new Encoder();
  if (layout.isFlexible) out.writeUVarInt(0);
  layout.write(out, { kind: 'STRUCT', type: `${layout.name}_request` }, body);
  socket.write(requestFrame(layout.key, version, 1, out.buffer));
}

export async function receive(socket, api, version) {
  const layout = new Layout(api, version);
  const frame = await socket.next();
  if (frame === null) throw new Error(`the connection closed during ${api}`);
  const headerSize = layout.isFlexible && api !== 'ApiVersions' ? 5 : 4;
  const input = new Decoder(frame.subarray(headerSize));
  return layout.read(input, { kind: 'STRUCT', type: `${layout.name}_response` });
}

export function ask(socket, api, version, body = {}) {
  send(socket, api, version, body);
  return receive(socket, api, version);
}
