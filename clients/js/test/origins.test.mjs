import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

const { Origins, otherOrigins } = await load('net/origins.ts');
const inner = [
  { name: 'n1', http: '10.0.0.1:8080' },
  { name: 'n2', http: '10.0.0.2:8080' },
];
const open = inner.map((n) => ({ ...n, public: `https://${n.name}.example.org` }));
const never = () => new Promise(() => undefined);

test('otherOrigins: which nodes a page may use', () => {
  const cases = [
    ['loaded from a node', 'http://10.0.0.1:8080', inner, ['http://10.0.0.2:8080']],
    ['behind a proxy', 'http://live.example.org', inner, []],
    ['behind a proxy with TLS', 'https://live.example.org', inner, []],
    ['on another port than the node has', 'http://10.0.0.1', inner, []],
    ['https in front of the very address', 'https://10.0.0.1:8080', inner, []],
    [
      'public addresses',
      'https://live.example.org',
      open,
      ['https://n1.example.org', 'https://n2.example.org'],
    ],
    ['the page is at a public address', 'https://n1.example.org', open, ['https://n2.example.org']],
    [
      'loaded from a node that has a public address, too',
      'http://10.0.0.2:8080',
      open,
      ['http://10.0.0.1:8080'],
    ],
    [
      'an https page cannot use http',
      'https://live.example.org',
      [{ ...open[0], public: 'http://n1.example.org' }, open[1]],
      ['https://n2.example.org'],
    ],
    [
      'an http page can use https',
      'http://live.example.org',
      open,
      ['https://n1.example.org', 'https://n2.example.org'],
    ],
    [
      'localhost is 127.0.0.1',
      'http://localhost:8081',
      [
        { name: 'a', http: '127.0.0.1:8081' },
        { name: 'b', http: '127.0.0.1:8082' },
      ],
      ['http://127.0.0.1:8082'],
    ],
    [
      'IPv6',
      'http://[fd00::1]:8080',
      [
        { name: 'a', http: '[fd00:0::1]:8080' },
        { name: 'b', http: '[fd00::2]:8080' },
      ],
      ['http://[fd00::2]:8080'],
    ],
    [
      'addresses that no URL can hold',
      'http://10.0.0.1:8080',
      [...inner, { name: 'x', http: 'fd00::3:8080' }, { name: 'y', http: '0.0.0.0:8080' }],
      ['http://10.0.0.2:8080'],
    ],
    [
      'what is no web address',
      'https://live.example.org',
      [
        { ...inner[0], public: 'javascript:alert(1)' },
        { ...inner[1], public: null },
        { name: 'z', http: 'h:1', public: '' },
      ],
      [],
    ],
    [
      'nodes share one public address',
      'https://live.example.org',
      inner.map((n) => ({ ...n, public: 'https://all.example.org' })),
      ['https://all.example.org'],
    ],
  ];
  for (const [what, page, nodes, expected] of cases)
    assert.deepEqual(otherOrigins(page, nodes), expected, what);
});

test('failed: the next node that answers is used, and a silent one holds nobody up', async () => {
  const asked = [];
  const o = new Origins('a', (origin) => {
    asked.push(origin);
    if (origin === 'b') return never();
    return origin === 'c' ? Promise.resolve() : Promise.reject(new Error('refused'));
  });
  o.learn(['b', 'c', 'd']);
  const both = [o.failed('a'), o.failed('a')]; // two requests of one page: one search
  assert.deepEqual(await Promise.all(both), [true, true]);
  assert.equal(o.current, 'c');
  assert.deepEqual(asked, ['b', 'c']);
  assert.equal(await o.failed('a'), true); // an old request: nothing changes
  assert.equal(o.current, 'c');
});

test('failed: when nobody answers, the page returns to its own address', async () => {
  let isUp = true;
  const o = new Origins('own', () =>
    isUp ? Promise.resolve() : Promise.reject(new Error('offline')),
  );
  assert.equal(await o.failed('own'), false); // the only one
  o.learn(['b']);
  await o.failed('own');
  assert.equal(o.current, 'b');
  isUp = false;
  assert.equal(await o.failed('b'), false);
  assert.equal(o.current, 'own');
});

test('failed: nodes that failed shortly before are asked last, the latest at the end', async () => {
  const asked = [];
  const o = new Origins('a', (origin) => {
    asked.push(origin);
    return asked.length < 3 ? Promise.reject(new Error('refused')) : Promise.resolve();
  });
  o.learn(['b', 'c']);
  await o.failed('a'); // b and c refuse, a answers
  assert.deepEqual(asked, ['b', 'c', 'a']);
  await o.failed('a');
  assert.equal(o.current, 'b');
  await o.failed('b');
  assert.equal(o.current, 'c'); // a failed before
});

test('suspect: a node that answers stays, one that does not is replaced', async () => {
  let isUp = true;
  const o = new Origins('a', (origin) => (origin !== 'a' || isUp ? Promise.resolve() : never()));
  o.learn(['b']);
  assert.equal(await o.suspect('a'), false);
  assert.equal(o.current, 'a');
  isUp = false;
  assert.equal(await o.suspect('a'), true);
  assert.equal(o.current, 'b');
});

test('learn: a node that has left the list is used until it fails', async () => {
  const o = new Origins('a', () => Promise.resolve());
  o.learn(['b']);
  await o.failed('a');
  o.learn(['c']);
  assert.equal(o.current, 'b');
  await o.failed('b');
  o.learn(['c']);
  assert.equal(o.has('b'), false);
});
