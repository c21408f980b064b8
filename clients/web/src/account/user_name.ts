// Says precisely why a user name is refused.
import { t } from '../text';

const LENGTH_MIN = 2;
const LENGTH_MAX = 25;

/** undefined: its form is valid. Like a node, it ignores blanks around it and an @ before it. */
export function faultOfName(typed: string): string | undefined {
  const name = typed.replace(/^[\s@]+/, '').trimEnd();
  const others = [...new Set(name.normalize().match(/\W/gu))];
  if (/@.+\./.test(name)) return t.nameIsAddress;
  if (/\s/.test(name)) return t.nameHasBlanks;
  if (others.length > 0) return t.nameHasOthers(others.join(' '));
  if (name.length < LENGTH_MIN || name.length > LENGTH_MAX)
    return t.nameLength(LENGTH_MIN, LENGTH_MAX);
  return undefined;
}
