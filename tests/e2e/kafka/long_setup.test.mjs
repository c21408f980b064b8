// `weir init` and `weir join` on a site with the port for Kafka's clients.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Machine } from '../lib/setup.mjs';

test('a joining node gets the port and a note about it, unless it lacks the log', async (t) => {
  const first = await Machine.create(t, ['kafka']);
  const founded = await first.setUp('init', '--url', first.http);
  assert.equal(founded.code, 0, founded.err);

  async function join(...options) {
    const machine = await Machine.create(t);
    const invitation = (await first.cli(['cluster', 'invite'])).out.trim().split(' ').slice(2);
    const { code, err } = await machine.setUp(
      'join',
      '--no-start',
      '--host',
      '127.0.0.2',
      ...options,
      ...invitation,
    );
    assert.equal(code, 0, err);
    return { err, ownLine: /^cluster\.node = .*$/m.exec(machine.read('weir.conf'))[0] };
  }
  const member = await join();
  assert.ok(member.ownLine.includes(`kafka=127.0.0.2:${first.ports.kafka}`), member.ownLine);
  assert.match(member.err, /Kafka's clients will connect to 127\.0\.0\.2/);

  const front = await join('--front');
  assert.doesNotMatch(front.ownLine, /kafka=/);
  assert.doesNotMatch(front.err, /Kafka/);
});
