// The checks of interface_since_v3.mjs, and those for the settings and events of 0.4 and later.
import { test } from 'node:test';
import { hasJsonName } from './interface.mjs';
import { testInterfaceSinceV3 } from './interface_since_v3.mjs';

/** Adds the checks of a ReleasedInterface as tests. */
export function testInterfaceSinceV4(released) {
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
}
