// `weir https` with Debian's uacme and pebble, a certificate authority for tests.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from 'node:tls';
import { Child } from '../lib/child.mjs';
import { Cluster, freePorts, until, weir } from '../lib/cluster.mjs';

const NAME = 'live.example.test';

const certificate = (port) => new Promise((done, fail) => {
  const socket = connect({ port, host: '127.0.0.1', servername: NAME, rejectUnauthorized: false }, () => {
    done(socket.getPeerCertificate());
    socket.destroy();
  });
  socket.on('error', fail);
});

test('weir https gets a certificate for all nodes; any node answers the authority', { timeout: 120_000 }, async () => {
  const cluster = await Cluster.start('', undefined, 3, { https: true });
  const dir = join(cluster.dir, 'acme');
  let authority;
  try {
    mkdirSync(dir);
    const [port, management] = await freePorts(2);
    execFileSync('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days', '2', '-subj', '/CN=authority',
      '-addext', 'subjectAltName=IP:127.0.0.1', '-keyout', join(dir, 'ca.key'), '-out', join(dir, 'ca.pem')], { stdio: 'ignore' });
    writeFileSync(join(dir, 'trusted'), readFileSync('/etc/ssl/certs/ca-certificates.crt') + readFileSync(join(dir, 'ca.pem'), 'utf8'));
    writeFileSync(join(dir, 'hosts'), `127.0.0.1 localhost ${NAME}\n`);
    writeFileSync(join(dir, 'pebble.json'), JSON.stringify({ pebble: {
      listenAddress: `127.0.0.1:${port}`, managementListenAddress: `127.0.0.1:${management}`, certificate: join(dir, 'ca.pem'),
      privateKey: join(dir, 'ca.key'), httpPort: cluster.nodes[1].ports.http, tlsPort: 1, ocspResponderURL: '' } }));
    // Both see the test's names and trust its authority.
    const inside = (command, env = {}) => new Child('unshare', ['--mount', '--propagation', 'private', 'bash', '-c',
      `mount --bind ${dir}/hosts /etc/hosts && mount --bind ${dir}/trusted /etc/ssl/certs/ca-certificates.crt && exec ${command}`],
    { env: { ...process.env, ...env } });
    authority = inside(`pebble -config ${dir}/pebble.json`, { PEBBLE_VA_NOSLEEP: '1', PEBBLE_WFE_NONCEREJECT: '0' });
    await until('the authority', () => authority.out.includes('Listening') || authority.err.includes('Listening'));
    const command = `${weir} https ${NAME} --acme https://127.0.0.1:${port}/dir --dir ${dir}/certs --config ${cluster.nodes[0].config}`;
    const first = inside(command);
    assert.equal((await first.ended).code, 0, first.out + first.err);
    assert.match(first.out, /new certificate, used by 3 of 3 nodes/);
    for (const node of cluster.nodes) {
      const found = await certificate(node.ports.https);
      assert.match(found.issuer.CN, /Pebble/);
      assert.match(found.subjectaltname, new RegExp(NAME));
    }
    const second = inside(command);
    assert.equal((await second.ended).code, 0, second.out + second.err);
    assert.match(second.out, /present certificate, used by 3 of 3 nodes/);
  } finally {
    authority?.kill('SIGTERM');
    await cluster.stop();
  }
});
