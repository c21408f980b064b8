// The device's side of a log-in with a code: it asks for codes, and polls for the answer.
import type { LoggedIn, LoginCode, LoginPending, Result } from '../net/api';
import type { Why } from '../parts/problem';

/** A screen that nobody uses stops asking after this many codes. */
const CODES_MAX = 3;
const SLOW_DOWN_MS = 5000;
const INTERVAL_MAX_MS = 30_000;

export interface Surroundings {
  start(): Promise<Result<LoginCode>>;
  poll(deviceCode: string): Promise<Result<LoggedIn | LoginPending>>;
  /** false: the screen was left meanwhile. */
  wait(ms: number): Promise<boolean>;
  /** `trouble`: the last poll has failed, and another one follows. */
  show(code: LoginCode, trouble?: Why): void;
}

export type Ending =
  | { is: 'approved'; answer: LoggedIn }
  | { is: 'failed'; why: Why }
  | { is: 'denied' | 'expired' | 'left' };

async function awaitAnswer(code: LoginCode, around: Surroundings): Promise<Ending> {
  let intervalMs = code.interval * 1000;
  let failures = 0;
  around.show(code);
  while (await around.wait(Math.max(intervalMs, backoff(intervalMs, failures)))) {
    const answer = await around.poll(code.device_code);
    if (answer.ok && 'user' in answer.value) return { is: 'approved', answer: answer.value };
    if (!answer.ok && answer.code === 'access_denied') return { is: 'denied' };
    if (!answer.ok && answer.code === 'expired_token') return { is: 'expired' };
    if (!answer.ok && answer.code === 'slow_down') intervalMs += SLOW_DOWN_MS;
    const trouble = answer.ok || answer.code === 'slow_down' ? undefined : answer;
    failures = trouble ? failures + 1 : 0;
    around.show(code, trouble);
  }
  return { is: 'left' };
}

function backoff(intervalMs: number, failures: number): number {
  return Math.min(intervalMs * 2 ** failures, INTERVAL_MAX_MS);
}

/** Replaces a code that has expired. */
export async function logInWithCode(around: Surroundings): Promise<Ending> {
  for (let codes = 0; codes < CODES_MAX; codes++) {
    const started = await around.start();
    if (!started.ok) return { is: 'failed', why: started };
    const ending = await awaitAnswer(started.value, around);
    if (ending.is !== 'expired') return ending;
  }
  return { is: 'expired' };
}
