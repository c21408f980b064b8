// Protects long work in this tab from a sleeping device, and from a tab closed by mistake.

/** A hidden page loses the lock. */
async function stayAwake(until: AbortSignal): Promise<void> {
  const lock = await navigator.wakeLock?.request('screen').catch(() => undefined);
  if (until.aborted) await lock?.release();
  else until.addEventListener('abort', () => void lock?.release());
}

export function keepOpen(until: AbortSignal): void {
  const options = { signal: until };
  window.addEventListener('beforeunload', (event) => event.preventDefault(), options);
  document.addEventListener('visibilitychange', () => void stayAwake(until), options);
  void stayAwake(until);
}
