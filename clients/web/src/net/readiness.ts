// Asks a node or relay whether it should have viewers.

const ANSWER_MS = 2000;

/** `unknown`: no readable answer. Servers before 0.5 give none to other origins. */
export type Readiness = 'ready' | 'unready' | 'unknown';

export async function readiness(
  origin: string,
  signal = AbortSignal.timeout(ANSWER_MS),
): Promise<Readiness> {
  try {
    const answer = await fetch(`${origin}/readyz/viewers`, { signal, cache: 'no-store' });
    await answer.text();
    return answer.status < 500 ? 'ready' : 'unready';
  } catch {
    return 'unknown';
  }
}
