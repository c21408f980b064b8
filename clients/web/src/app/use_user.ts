// For screens that need a log-in.
import { useEffect } from 'preact/hooks';
import { go } from './router';
import { logInPath, me } from './session';

/** Sends those who are not logged in to the log-in, and back afterwards. */
export function useUser(): void {
  const isOut = me.value === null;
  useEffect(() => {
    if (isOut) go(logInPath(), 'replace');
  }, [isOut]);
}
