// An operator's browser is warned of a full disk.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { PushService } from '../accounts/push_service.mjs';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { Mailbox, signUpReady } from '../lib/people.mjs';
import { join as signUp } from '../lib/site.mjs';

const LIMIT_MIB = 2 ** 20;
const folder = mkdtempSync(join(tmpdir(), 'weir-push-'));
const { bavail, bsize } = statfsSync(folder);
const skip = bavail * bsize >= LIMIT_MIB * 2 ** 20 && 'the disk has room above the highest limit';
let cluster, mails, service;

after(async () => {
  await Promise.all([cluster?.stop(), mails?.close(), service?.close()]);
  rmSync(folder, { recursive: true, force: true });
});

async function browserOf(name) {
  const person = await signUp(cluster, name);
  const browser = service.browser();
  service.key = (await person.must('GET', '/api/me/notifications')).push_key;
  await person.must('POST', '/api/me/push', browser.subscription);
  return browser;
}

test('each operator gets one push, and other users get none', { skip }, async () => {
  const [mailPort, pushPort] = await freePorts(2);
  mails = await Mailbox.open(mailPort);
  service = await PushService.open(pushPort, folder);
  const config = [
    'accounts.signup = open',
    `mail.server = smtp://127.0.0.1:${mailPort}`,
    'mail.from = weir@example.org',
    `media.free_mib_min = ${LIMIT_MIB}`,
    `push.hosts = 127.0.0.1:${pushPort}`,
    `push.ca = ${service.ca}`,
  ];
  cluster = await Cluster.start(config.join('\n'), undefined, 1, { https: true });
  await signUpReady(cluster);
  const browsers = { mara: await browserOf('mara'), noor: await browserOf('noor') };
  for (const [name, browser] of Object.entries(browsers)) {
    assert.equal(browser.requests, 0);
    await cluster.admin('PUT', `/api/admin/users/${name}/role`, { role: 'operator' });
    await until('the push', () => browser.messages.length + service.faults.length > 0);
  }
  assert.deepEqual(service.faults, []);
  assert.deepEqual(browsers.mara.messages, [
    { display_name: 'n1', title: 'The disk of node n1 is full', url: '/-/admin/nodes' },
  ]);
});
