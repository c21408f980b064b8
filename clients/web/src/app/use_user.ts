// For screens that need a log-in.
import { useLayoutEffect } from 'preact/hooks';
import { go } from './router';
import { logInPath, me } from './session';

/** Sends those who are not logged in to the log-in, and back afterwards. */
export function useUser(): void {
  const isOut = me.value === null;
  // A later effect could run when a log-out has led to the home page, and would leave that.
  useLayoutEffect(() => {
    if (isOut) go(logInPath(), 'replace');
  }, [isOut]);
}
