// Follows a list through its pages.
import { WeirError } from '../error.js';

/** The members of a response that are arrays. */
export type ListsOf<Page> = {
  [K in keyof Page]-?: Page[K] extends unknown[] ? K : never;
}[keyof Page];

export type ItemOf<List> = List extends (infer Item)[] ? Item : never;

type Cursor = string | number | null | undefined;

/** A search has a cursor for each of its lists. */
function cursorOf(page: object, list: string): Cursor {
  const { next, more } = page as { next?: Cursor | Record<string, Cursor>; more?: boolean };
  if (more === false) return undefined; // the alerts name the next offset also at their end
  return typeof next === 'object' && next !== null ? next[list] : next;
}

/** A number is an offset in a log. */
function withCursor(path: string, cursor: string | number): string {
  const [route, query] = path.split(/\?(.*)/);
  const words = new URLSearchParams(query);
  words.set(typeof cursor === 'number' ? 'from' : 'after', String(cursor));
  return `${route}?${words}`;
}

/** The items in the member `list` of each page. A page is requested when its items are needed. */
export async function* itemsOf(
  get: (path: string) => Promise<object>,
  path: string,
  list: string,
): AsyncGenerator<unknown, void> {
  for (let at = path; ;) {
    const page = await get(at);
    const items = (page as Record<string, unknown>)[list];
    if (!Array.isArray(items))
      throw new WeirError({ code: 'not_a_list', message: `${path} has no list "${list}"` });
    yield* items;
    const cursor = cursorOf(page, list) ?? '';
    if (cursor === '') return;
    const next = withCursor(path, cursor);
    if (next === at)
      throw new WeirError({ code: 'not_a_list', message: `${path} repeats its page` });
    at = next;
  }
}
