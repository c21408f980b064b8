// The format of player.js messages, and the list of sites that protected video talks to.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

const m = await load(['embed/messages/protocol', 'embed/messages/sites']);

test('a request is JSON text or an object, and everything else is ignored', () => {
  const request = { context: 'player.js', method: 'setVolume', value: 5, listener: 'a' };
  for (const data of [request, JSON.stringify(request)]) {
    assert.deepEqual(m.parseRequest(data), { method: 'setVolume', value: 5, listener: 'a' });
  }
  const long = JSON.stringify({ ...request, listener: 'a'.repeat(5000) });
  const others = [{ ...request, context: 'x' }, { context: 'player.js', method: 1 }, long];
  for (const data of [null, undefined, 7, '{', 'null', '"play"', [], ...others]) {
    assert.equal(m.parseRequest(data), undefined);
  }
  assert.equal(m.parseRequest({ ...request, listener: {} }).listener, undefined);
});

test('values are checked', () => {
  const volume = (value) => m.numberOf({ method: 'setVolume', value }, 100);
  assert.deepEqual([0, 100, '40'].map(volume), [0, 100, 40]);
  for (const value of [-1, 101, NaN, Infinity, '', ' ', 'loud', null, undefined, true, [1]]) {
    assert.throws(() => volume(value), /setVolume needs a number from 0 to 100/);
  }
  assert.throws(() => m.numberOf({ method: 'setCurrentTime', value: Infinity }), /at least 0/);
  assert.throws(() => m.booleanOf({ method: 'setLoop', value: 'false' }), /true or false/);
  assert.throws(() => m.eventOf({ value: 'constructor' }), /one of these events/);
});

test('listeners are removed singly or all at once, and have a limit', () => {
  const listeners = new m.Listeners();
  for (const name of ['a', 'a', 'b', undefined]) listeners.add('play', name);
  listeners.remove('play', 'b');
  assert.deepEqual(listeners.of('play'), ['a', undefined]);
  listeners.remove('play', undefined);
  assert.deepEqual(listeners.of('play'), []);
  for (let i = 0; i < 100; i++) listeners.add('pause', i);
  assert.throws(() => listeners.add('pause', 'more'), /up to 100/);
});

test('an entry of the list matches its scheme, host and port', () => {
  for (const [site, origin, expected, ownScheme = 'https:'] of [
    ['example.org', 'https://example.org', true],
    ['example.org', 'http://example.org', false],
    ['example.org', 'http://example.org', true, 'http:'],
    ['example.org', 'https://example.org', true, 'http:'],
    ['example.org', 'https://example.org:8443', false],
    ['example.org', 'https://www.example.org', false],
    ['example.org', 'https://example.org.example.net', false],
    ['example.org', 'null', false],
    ['*.example.org', 'https://a.b.example.org', true],
    ['*.example.org', 'https://example.org', false],
    ['*.example.org', 'https://notexample.org', false],
    ['example.org:443', 'https://example.org', true],
    ['https://example.org:8443', 'https://example.org:8443', true],
    ['https://example.org:8443', 'https://example.org', false],
    ['https://example.org', 'http://example.org', false, 'http:'],
    ['http://example.org', 'http://example.org', true],
  ]) {
    assert.equal(m.isListed(origin, [site], ownScheme), expected, `${site} and ${origin}`);
  }
  assert.equal(m.isListed('https://example.org', [], 'https:'), false);
});

test("the list comes from the node's policy, and not from that of a proxy", () => {
  const own = "default-src 'self'; worker-src 'self' blob:";
  const proxy = "frame-ancestors 'self' example.net";
  const listed = `${proxy}, frame-ancestors 'self' example.org *.example.org; ${own}`;
  assert.deepEqual(m.sitesOfPolicy(listed), ['example.org', '*.example.org']);
  for (const header of ['', own, `${own}, ${proxy}`]) assert.deepEqual(m.sitesOfPolicy(header), []);
  assert.deepEqual(m.originsOf(m.sitesOfPolicy(listed), 'https:'), ['https://example.org']);
});
