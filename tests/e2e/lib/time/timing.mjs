// Changes the program's timeouts and periods (docs/internals/timing.md). Values are milliseconds.

// A busy machine can exceed these deadlines. A response would then be a 503 or lack a node, and
// handshakes that start again and again would add to the load.
// A call to a frozen node still ends with its probe, and a request without a majority fails as soon
// as before.
const LONGER_MS = 12_000;
const LONGER = [
  'CALL_API_STEP',
  'CALL_CHAT_ROOM',
  'CALL_DISK_ROOM',
  'CALL_ENCODER_DISCONNECT',
  'CALL_ENCODER_HEALTH',
  'CALL_KEYS',
  'CALL_NODE_STATE',
  'CALL_PLAYBACK',
  'CALL_PULL_STATUS',
  'CALL_SETTINGS',
  'CALL_STORAGE_USE',
  'CALL_WATCH_RIGHT',
  'CALL_WHIP_SESSION',
  'HANDSHAKE',
];

function current() {
  const entries = process.env.WEIR_TEST_TIMING?.match(/[^,]+/g) ?? [];
  return Object.fromEntries(entries.map((entry) => entry.split('=')));
}

function listOf(values) {
  return Object.entries(values)
    .map(([name, ms]) => `${name}=${ms}`)
    .join();
}

/** Sets the values for all programs that this test file starts from now on. */
export function setTiming(values) {
  process.env.WEIR_TEST_TIMING = listOf({ ...current(), ...values });
}

/** The environment of one program with these values. The other values of setTiming stay. */
export function withTiming(values) {
  return { WEIR_TEST_TIMING: listOf({ ...current(), ...values }) };
}

/** The same for a node, which also gets the longer deadlines. */
export function longerDeadlines(values) {
  const longer = Object.fromEntries(LONGER.map((name) => [name, LONGER_MS]));
  return withTiming({ ...longer, ...current(), ...values });
}
