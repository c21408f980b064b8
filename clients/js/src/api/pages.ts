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
  const { next } = page as { next?: Cursor | Record<string, Cursor> };
  return typeof next === 'object' && next !== null ? next[list] : next;
}

function withCursor(path: string, after: string): string {
  const [route, query] = path.split(/\?(.*)/);
  const words = new URLSearchParams(query);
  words.set('after', after);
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
    const after = String(cursorOf(page, list) ?? '');
    if (after === '') return;
    const next = withCursor(path, after);
    if (next === at)
      throw new WeirError({ code: 'not_a_list', message: `${path} is not paged by "after"` });
    at = next;
  }
}
