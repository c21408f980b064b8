// Measurements whose precondition a busy machine can end (docs/internals/testing.md).

const LIMIT_MS = 300_000; // it only ends a test whose precondition never lasts

/** Returns the first result of `measure` that has no `disturbance`; the caller then asserts on it.
 * That member is a sentence which names the proof that the precondition has ended, such as a metric
 * or an error code. A wrong result is no such proof. An exception fails at once. */
export async function undisturbed(measure) {
  const end = Date.now() + LIMIT_MS;
  for (;;) {
    const { disturbance, ...result } = await measure();
    if (!disturbance) return result;
    if (Date.now() > end) throw new Error(`every measurement was disturbed: ${disturbance}`);
    console.error(`measuring again: ${disturbance}`);
  }
}
