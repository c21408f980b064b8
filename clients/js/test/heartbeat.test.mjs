import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

const { Heartbeat } = await load('net/heartbeat.ts');

/** Timers and the clock in the hand of the test. `suspend` lets time pass without timers. */
function world(t) {
  let now = 0;
  let timers = [];
  const real = [globalThis.setTimeout, globalThis.clearTimeout, Date.now];
  globalThis.setTimeout = (fn, ms) => {
    const timer = { fn, at: now + ms };
    timers.push(timer);
    return timer;
  };
  globalThis.clearTimeout = (timer) => {
    timers = timers.filter((x) => x !== timer);
  };
  Date.now = () => now;
  t.after(() => {
    [globalThis.setTimeout, globalThis.clearTimeout, Date.now] = real;
  });
  const fire = () => {
    const due = timers.filter((x) => x.at <= now);
    timers = timers.filter((x) => x.at > now);
    due.forEach((x) => x.fn());
  };
  return {
    run: (ms) => {
      for (const end = now + ms; now < end;) {
        now += 100;
        fire();
      }
    },
    suspend: (ms) => {
      now += ms;
      fire();
    },
  };
}

function connection(answers = true) {
  const c = { pings: 0, deaths: 0, answers };
  c.beat = new Heartbeat(
    () => {
      c.pings++;
      if (c.answers) queueMicrotask(() => c.beat.heard());
    },
    () => {
      c.deaths++;
    },
  );
  return c;
}

test('a connection that answers pings lives, also when timers run once a minute', async (t) => {
  const w = world(t);
  const c = connection();
  c.beat.heard();
  for (let minute = 0; minute < 10; minute++) {
    w.suspend(60_000);
    await Promise.resolve();
  }
  assert.equal(c.deaths, 0);
  assert.equal(c.pings, 10);
});

test('a silent node is given up within 25 s, a connection that never opens within 10 s', (t) => {
  const w = world(t);
  const c = connection(false);
  c.beat.heard();
  w.run(25_000);
  assert.equal(c.deaths, 1);
  const d = connection(false);
  w.run(10_000);
  assert.equal(d.deaths, 1);
});

test('after a sleep the answer gets a second chance, and only one', async (t) => {
  const w = world(t);
  const c = connection(false);
  c.beat.check();
  w.suspend(3_600_000);
  assert.equal(c.deaths, 0);
  c.beat.heard(); // delivered late
  c.beat.check();
  w.suspend(60_000);
  w.suspend(60_000);
  assert.equal(c.deaths, 1);
});
