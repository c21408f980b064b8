// Values of JSON files, which may have any type, and small helpers for lists.
import { LIMITS } from './limits';

export type Fields = Record<string, unknown>;

export function fieldsOf(value: unknown): Fields {
  return typeof value === 'object' && value !== null ? (value as Fields) : {};
}

/** Throws a RangeError beyond the limit. */
export function listOf(value: unknown): Fields[] {
  if (!Array.isArray(value)) return [];
  if (value.length > LIMITS.rows) throw new RangeError('the list is too long');
  return value.map(fieldsOf);
}

export function textOf(value: unknown): string {
  return typeof value === 'string' || typeof value === 'number' ? String(value) : '';
}

export function numberOf(value: unknown): number | undefined {
  const text = textOf(value).trim();
  return text !== '' && Number.isFinite(Number(text)) ? Number(text) : undefined;
}

export function millisecondsOf(seconds: unknown): number | undefined {
  const number = numberOf(seconds);
  return number === undefined ? undefined : Math.round(number * 1000);
}

/** Only addresses that are safe as links. */
export function urlOf(value: unknown): URL | undefined {
  try {
    const url = new URL(textOf(value));
    url.username = url.password = '';
    return /^https?:$/.test(url.protocol) ? url : undefined;
  } catch {
    return undefined;
  }
}

export function addTo<Key, Item>(groups: Map<Key, Item[]>, key: Key, item: Item): void {
  const group = groups.get(key);
  if (group) group.push(item);
  else groups.set(key, [item]);
}

export function groupBy<Key, Item>(items: Item[], keyOf: (item: Item) => Key): Map<Key, Item[]> {
  const groups = new Map<Key, Item[]>();
  for (const item of items) addTo(groups, keyOf(item), item);
  return groups;
}
