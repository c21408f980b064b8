// The key in a stage's link.
import { useLayoutEffect } from 'preact/hooks';
import { address, go } from '../../app/router';

/**
 * It is the fragment. Some messengers encode the `#` as `%23`, which moves the key to the path.
 * It is moved back, because a reload would show it to the proxies again.
 */
export function useUrlKey(): string {
  const { pathname, hash } = new URL(address.value);
  const [path, misplaced] = pathname.split('%23');
  useLayoutEffect(() => {
    if (misplaced) go(`${path}#${misplaced}`, 'replace');
  }, [path, misplaced]);
  return misplaced ?? hash.slice(1);
}
