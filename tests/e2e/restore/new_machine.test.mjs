// weir restore sets up a node as weir init does. The package's part is in release/install.
import assert from 'node:assert/strict';
import { copyFileSync, existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { certificateAt } from '../lib/acme.mjs';
import { until } from '../lib/cluster.mjs';
import { Machine } from '../lib/setup.mjs';

async function must(command) {
  const { code, out, err } = await command;
  assert.equal(code, 0, out + err);
  return out;
}

/** Resolves with the words that name its backup. */
async function loseSite(old) {
  const [target, key] = ['backup', 'key'].map((name) => join(old.dir, name));
  await must(old.setUp('init', '--url', `https://127.0.0.1:${old.ports.https}`));
  await until('a user', () => must(old.cli(['user', 'create', 'before'])));
  for (const ending of ['pem', 'key']) {
    copyFileSync(join(old.dir, `tls/n1.${ending}`), join(old.dir, `data/https/cert.${ending}`));
  }
  await must(old.cli(['backup', 'keygen', key]));
  await must(old.cli(['backup', 'run', target, '--once']));
  await old.stop();
  return [target, '--key', key];
}

test('a lost site', async (all) => {
  const old = await Machine.create(all, ['https']);
  const backup = await loseSite(old);

  await all.test('runs again with its ports and certificate, and another node joins', async (t) => {
    const first = await Machine.create(t);
    const restore = (...more) => first.cli(['restore', ...backup, ...more]);
    await must(restore('--host', '127.0.0.1', '--no-start'));
    assert.ok(!existsSync(join(first.dir, 'data/node')));
    assert.match((await restore('--host', '127.0.0.2')).err, /describes another node/);
    const printed = await must(restore('--host', '127.0.0.1'));
    assert.ok(printed.endsWith(`\nhttps://127.0.0.1:${old.ports.https}\n`), printed);
    assert.equal((await certificateAt(old.ports.https)).subject.CN, 'n1');

    const second = await Machine.create(t, ['https']);
    const invitation = await must(first.cli(['cluster', 'invite']));
    await must(second.setUp(...invitation.trim().split(' ').slice(1)));
    assert.match(await must(second.cli(['user', 'list'])), /^before /);
  });

  await all.test('is restored with the file of a new weir init', async (t) => {
    const machine = await Machine.create(t, ['https']);
    const key = (m) => m.read('weir.conf').match(/^accounts.key = .*/gm);
    await must(machine.setUp('init', '--no-start'));
    const [unused] = key(machine);
    rmSync(join(machine.dir, 'data'), { recursive: true });
    await must(machine.cli(['restore', ...backup]));
    assert.deepEqual(key(machine), key(old));
    assert.ok(machine.read('weir.conf').includes(unused));
  });

  await all.test('names a port that own lines lack', async (t) => {
    const machine = await Machine.create(t);
    const ports = Object.entries(machine.ports).map(([name, port]) => `${name}=127.0.0.1:${port}`);
    const lines = `node.data = ${machine.dir}/data\ncluster.node = a id=1 ${ports.join(' ')}\n`;
    writeFileSync(machine.config, lines);
    const { err } = await machine.cli(['restore', ...backup, '--config-only']);
    assert.ok(err.includes(`add https=HOST:${old.ports.https} `), err);
  });
});
