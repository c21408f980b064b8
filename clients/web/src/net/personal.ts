// Keeps what only this user may see of a public channel, so that refreshes need no node.

/** The hidden part and the user's rights can change while the public answer stays the same. */
const KEEP_MS = 300_000;

export class PersonalAnswer<T> {
  private kept: { key: string; sinceMs: number; value: T } | undefined;

  /** A refresh gets the last answer while `basis` is the same. undefined from `ask` is not kept. */
  async get(
    basis: unknown[],
    isRefresh: boolean,
    ask: () => Promise<T | undefined>,
  ): Promise<T | undefined> {
    const key = JSON.stringify(basis);
    const { kept } = this;
    if (isRefresh && kept?.key === key && performance.now() - kept.sinceMs < KEEP_MS)
      return kept.value;
    const value = await ask();
    this.kept = value === undefined ? undefined : { key, sinceMs: performance.now(), value };
    return value;
  }
}
