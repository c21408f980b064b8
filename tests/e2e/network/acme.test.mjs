// `weir https` with Debian's pebble, a certificate authority for tests.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { certificateAt, startAuthority } from '../lib/acme.mjs';
import { Child } from '../lib/child.mjs';
import { Cluster, freePorts, weir } from '../lib/cluster.mjs';

const NAME = 'live.example.test';

test(
  'weir https gets a certificate for all nodes; any node answers the authority',
  { timeout: 120_000 },
  async () => {
    const cluster = await Cluster.start('', undefined, 3, { https: true });
    let authority;
    try {
      authority = await startAuthority(cluster.nodes[1], NAME);
      const [program, ...args] = [
        ...authority.wrapper,
        weir,
        'https',
        NAME,
        ...authority.options,
        '--config',
        cluster.nodes[0].config,
      ];
      // The first attempt leaves a key that the authority does not know.
      const [closed] = await freePorts(1);
      const failed = new Child(program, [...args, '--acme', `https://127.0.0.1:${closed}/dir`]);
      assert.equal((await failed.ended).code, 1, failed.out + failed.err);
      const first = new Child(program, args);
      assert.equal((await first.ended).code, 0, first.out + first.err);
      assert.match(first.out, /new certificate, used by 3 of 3 nodes/);
      for (const node of cluster.nodes) {
        const found = await certificateAt(node.ports.https, NAME);
        assert.match(found.issuer.CN, /Pebble/);
        assert.match(found.subjectaltname, new RegExp(NAME));
      }
      const second = new Child(program, args);
      assert.equal((await second.ended).code, 0, second.out + second.err);
      assert.match(second.out, /present certificate, used by 3 of 3 nodes/);
    } finally {
      authority?.stop();
      await cluster.stop();
    }
  },
);
