// Which answers the set-up code of the end-to-end tests waits through.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refusal, untilStored, whenAvailable } from '../../tests/e2e/lib/available.mjs';

// A request that gets these refusals, and then succeeds.
function refusedWith(...answers) {
  return async () => {
    if (answers.length === 0) return 'done';
    const [status, error, message] = answers.shift();
    throw await refusal('POST /', new Response(JSON.stringify({ error, message }), { status }));
  };
}

const UNKNOWN = [503, 'unknown_outcome'];
const CONFLICT = [409, 'exists'];

test('when_available__repeats_only_what_had_no_effect', async () => {
  assert.equal(await whenAvailable(refusedWith([503, 'busy'], [503, 'unavailable'])), 'done');
  const older = [503, 'unavailable', 'this works once all nodes run this version'];
  for (const answer of [UNKNOWN, CONFLICT, older, [500, 'busy']]) {
    await assert.rejects(whenAvailable(refusedWith(answer)), { reason: answer[1] });
  }
});

test('until_stored__accepts_a_conflict_only_after_an_unknown_outcome', async () => {
  assert.equal(await untilStored(refusedWith(UNKNOWN)), 'done');
  assert.equal(await untilStored(refusedWith(UNKNOWN, CONFLICT)), undefined);
  await assert.rejects(untilStored(refusedWith(CONFLICT)), /409/);
});
