/** Replaces timers and the clock for a test. The result lets that many ms pass. */
export function simulatedTime(t) {
  let now = Date.now();
  const timers = new Set();
  const schedule = (run, ms) => {
    const timer = { run, at: now + ms };
    timers.add(timer);
    return timer;
  };
  const replace = (object, name, value) => {
    const real = object[name];
    object[name] = value;
    t.after(() => (object[name] = real));
  };
  replace(Date, 'now', () => now);
  replace(globalThis, 'setTimeout', schedule);
  replace(globalThis, 'clearTimeout', (timer) => timers.delete(timer));
  if (globalThis.window) replace(globalThis.window, 'setTimeout', schedule);
  return async (ms) => {
    for (const end = now + ms; now < end;) {
      now += 50;
      for (const timer of [...timers]) {
        if (timer.at <= now && timers.delete(timer)) timer.run();
      }
      await new Promise(setImmediate);
    }
  };
}
