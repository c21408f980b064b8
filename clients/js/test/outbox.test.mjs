import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

const { Outbox } = await load('chat/outbox.ts');

/** An outbox over a connection that the test answers for; time moves when the test says so. */
function world(t) {
  let now = 0;
  let timers = [];
  const real = [globalThis.setTimeout, globalThis.clearTimeout];
  globalThis.setTimeout = (fn, ms) => {
    const timer = { fn, at: now + ms };
    timers.push(timer);
    return timer;
  };
  globalThis.clearTimeout = (timer) => {
    timers = timers.filter((x) => x !== timer);
  };
  t.after(() => {
    [globalThis.setTimeout, globalThis.clearTimeout] = real;
  });
  const w = { told: [], done: [], refused: [] };
  w.outbox = new Outbox(false, {
    tell: (c) => w.told.push(c),
    done: (e) => w.done.push(e.command),
    refused: (e, why) => w.refused.push([e.command.text ?? e.command.user, why.code]),
    changed: () => undefined,
  });
  w.pass = (ms) => {
    now += ms;
    const due = timers.filter((x) => x.at <= now);
    timers = timers.filter((x) => x.at > now);
    due.forEach((x) => x.fn());
  };
  w.texts = () => w.told.map((c) => c.text ?? `${c.type} ${c.user ?? ''}`.trim());
  w.ack = () => w.outbox.acked(w.told.at(-1).nonce);
  w.fail = (code, more) => w.outbox.failed(w.told.at(-1).nonce, { code, message: code, ...more });
  return w;
}
const send = (w, ...texts) => texts.map((text) => w.outbox.add({ type: 'send', text }));

test('messages go out one after another, also when the first comes too soon', (t) => {
  const w = world(t);
  w.outbox.open();
  send(w, 'a', 'b', 'c');
  assert.deepEqual(w.texts(), ['a']);
  w.fail('rate_limited', { retry_ms: 500 });
  w.pass(400);
  assert.deepEqual(w.texts(), ['a']);
  w.pass(200);
  assert.deepEqual(w.texts(), ['a', 'a']);
  assert.equal(w.told[0].nonce, w.told[1].nonce);
  w.ack();
  w.ack();
  w.ack();
  assert.deepEqual(w.texts(), ['a', 'a', 'b', 'c']);
  assert.deepEqual(w.outbox.waiting(), []);
});

test('what has no connection waits, and what had no answer is sent again under its nonce', (t) => {
  const w = world(t);
  const [a] = send(w, 'a', 'b');
  assert.equal(w.told.length, 0);
  w.outbox.open();
  w.outbox.pause();
  w.pass(60_000);
  assert.deepEqual(w.texts(), ['a']);
  w.outbox.open();
  assert.deepEqual(w.texts(), ['a', 'a']);
  assert.equal(w.told[1].nonce, a.nonce);
  w.outbox.open(); // joined again after a lag, on the same connection
  assert.equal(w.told.length, 2);
});

test('an action does not wait for messages, and a passing fault repeats it', (t) => {
  const w = world(t);
  w.outbox.open();
  send(w, 'a');
  w.outbox.add({ type: 'ban', user: 'bob', seconds: 0 });
  w.outbox.add({ type: 'unban', user: 'bob' });
  assert.deepEqual(w.texts(), ['a', 'ban bob']);
  for (const code of ['unavailable', 'unknown_outcome', 'busy']) {
    w.fail(code);
    w.pass(1000);
  }
  w.ack();
  assert.deepEqual(w.texts(), ['a', 'ban bob', 'ban bob', 'ban bob', 'ban bob', 'unban bob']);
});

test('a refusal is reported with its command, and the next one goes out', (t) => {
  const w = world(t);
  w.outbox.open();
  send(w, 'a', 'b');
  w.fail('banned');
  assert.deepEqual(w.refused, [['a', 'banned']]);
  assert.deepEqual(w.texts(), ['a', 'b']);
  assert.equal(w.outbox.failed('other', { code: 'forbidden', message: '' }), false);
  assert.equal(w.outbox.failed(undefined, { code: 'forbidden', message: '' }), false);
  w.outbox.refuseAll({ code: 'logged_out', message: '' });
  assert.deepEqual(w.refused.at(-1), ['b', 'logged_out']);
});

test('an unban whose first answer got lost is done, not refused', (t) => {
  const w = world(t);
  w.outbox.open();
  w.outbox.add({ type: 'unban', user: 'bob' });
  w.outbox.pause();
  w.outbox.open();
  w.fail('not_found');
  assert.equal(w.done.length, 1);
  w.outbox.add({ type: 'unban', user: 'bob' });
  w.fail('not_found');
  assert.deepEqual(w.refused, [['bob', 'not_found']]);
});

test('only what has not been sent can be taken back', (t) => {
  const w = world(t);
  const [a, b] = send(w, 'a', 'b');
  w.outbox.open();
  assert.equal(w.outbox.cancel(a), false);
  assert.equal(w.outbox.cancel(b), true);
  assert.equal(w.outbox.cancel(b), false);
  w.fail('rate_limited', { retry_ms: 500 });
  assert.equal(w.outbox.cancel(a), true);
  w.pass(1000);
  assert.deepEqual(w.texts(), ['a']);
});
