// Clusters with the Kafka port, and the clients that tests use on it.
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { Kafka, logLevel } from 'kafkajs';
import { Cluster } from './cluster.mjs';

/** Debian's packages are installed for this one, whatever comes first in PATH. */
export const PYTHON = '/usr/bin/python3';
const RUN_LIMIT_MS = 180_000; // it only ends a program that hangs
const PATIENCE_S = 120; // the clients' own limits are too short for a busy machine
export const OPEN_PORT = ['kafka.tls = no', 'kafka.login = no'];

/** Nodes whose Kafka ports need neither TLS nor a log-in, and that write no events, unless `lines`
 * set these options. The other options are those of Cluster.start. */
export function startKafka(lines = [], { nodes = 3, ...options } = {}) {
  const isSet = (line) => lines.some((given) => given.startsWith(line.split('=')[0]));
  const defaults = [...OPEN_PORT, 'kafka.group_delay_ms = 0', 'kafka.events = no'].filter(
    (line) => !isSet(line),
  );
  const direct = 'Kafka clients use no proxy';
  const config = [...defaults, ...lines].join('\n');
  return Cluster.start(config, undefined, nodes, { direct, kafka: true, ...options });
}

export const bootstrap = (cluster) => cluster.nodes.map((node) => node.kafka).join();

function output(program, args, input) {
  return new Promise((done, fail) => {
    const options = { maxBuffer: 1 << 28, timeout: RUN_LIMIT_MS };
    const child = execFile(program, args, options, (error, stdout, stderr) => {
      if (error) fail(new Error(`${program} ended with ${error.code ?? error.signal}: ${stderr}`));
      else done(stdout);
    });
    child.stdin.on('error', () => {}).end(input);
  });
}

/** Returns its standard output. A failure throws with its standard error. */
export function kcat(cluster, args, input) {
  return output('kcat', ['-b', bootstrap(cluster), '-m', `${PATIENCE_S}`, ...args], input);
}

/** Runs a script, in which BOOTSTRAP is set. Returns its standard output. */
export function python(cluster, script, interpreter = PYTHON) {
  return output(interpreter, ['-'], `BOOTSTRAP = '${bootstrap(cluster)}'\n${script}`);
}

export function kafkajs(cluster, options = {}) {
  const brokers = bootstrap(cluster).split(',');
  const connectionTimeout = PATIENCE_S * 1000;
  return new Kafka({ brokers, logLevel: logLevel.NOTHING, connectionTimeout, ...options });
}

export function int16(value) {
  const bytes = Buffer.alloc(2);
  bytes.writeInt16BE(value);
  return bytes;
}

export function int32(value) {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}

export const string = (text) => Buffer.concat([int16(Buffer.byteLength(text)), Buffer.from(text)]);

/** A hand-made request, with a header of version 1. */
export function requestFrame(key, version, correlation, ...body) {
  const content = Buffer.concat([
    int16(key),
    int16(version),
    int32(correlation),
    string('test'),
    ...body,
  ]);
  return Buffer.concat([int32(content.length), content]);
}

/** A socket on a node's port. `next()` gives the next frame without its size; null at the end. */
export async function rawConnection(node, localAddress = '127.0.0.1') {
  const socket = connect({ port: node.ports.kafka, host: '127.0.0.1', localAddress });
  await once(socket, 'connect');
  let received = Buffer.alloc(0);
  let wake = () => {};
  let isClosed = false;
  socket.on('error', () => {});
  socket.on('data', (data) => {
    received = Buffer.concat([received, data]);
    wake();
  });
  socket.on('close', () => {
    isClosed = true;
    wake();
  });
  const isComplete = () => received.length >= 4 && received.length >= 4 + received.readInt32BE();
  socket.next = async () => {
    while (!isComplete()) {
      if (isClosed) return null;
      await new Promise((done) => {
        wake = done;
      });
    }
    const frame = received.subarray(4, 4 + received.readInt32BE());
    received = received.subarray(4 + frame.length);
    return frame;
  };
  return socket;
}
