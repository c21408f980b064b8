// The order in which a page tries the nodes for a connection that carries a secret.
import { trusted } from './nodes';
import { passFor } from './pass';

/** With `needsLogIn`, it leaves out the nodes at which the page is not logged in. */
export function originAfter(failed: string, needsLogIn: boolean): string {
  const all = [...new Set([location.origin, ...trusted()])].sort();
  const usable = all.filter((one) => !needsLogIn || one === location.origin || passFor(one));
  return usable[(usable.indexOf(failed) + 1) % usable.length];
}
