// Everything that the release of format 4 offers to programs still exists.
import { test } from 'node:test';
import { ReleasedInterface } from '../lib/released.mjs';
import { hasJsonName } from './interface.mjs';
import { testInterfaceSinceV3 } from './interface_since_v3.mjs';

const released = new ReleasedInterface(4);
const getCluster = testInterfaceSinceV3(released);

test('settings of the site and of channels', async () => {
  const site = await getCluster().admin('GET', '/api/admin/site/settings');
  released.assertKept('site-setting', (name) => name in site.settings);
  const channel = await getCluster().admin('GET', '/api/admin/channels/river/settings');
  released.assertKept('channel-setting', (name) => name in channel.settings);
});

// The tests of webhooks, instant mode and the studio use them.
test('the program has the names of webhook events, instant commands and subprotocols', () => {
  for (const kind of ['webhook-event', 'instant-command', 'subprotocol']) {
    released.assertKept(kind, hasJsonName);
  }
});
