// Requests as the user who is logged in, to whichever node answers.
import { attempt, isRepeatable } from 'weir-client/api/attempts';
import { encode, exchange, type Refused, type Result } from 'weir-client/api/exchange';
import type { AnswerOf, BodyArgument, BodyOf, Change } from 'weir-client/api/requests';
import * as nodes from './nodes';
import { cookieUser, pass, passFor } from './pass';
import { withTicket } from './tickets';

export type { Result };

// Enough for the nodes to elect a new leader. A person is told of a rate limit at once.
const PATIENCE = { tries: 7, unansweredTries: 3, waitMs: 0 };

/** These set or need a cookie of the page's own address. */
const WITH_COOKIES = new Set([
  '/api/login',
  '/api/login/code/poll',
  '/api/signup',
  '/api/logout',
  '/api/me/oidc',
  '/api/me/password',
]);

/** One request to the node at `origin`. It throws without an answer. */
export function askAt<T>(
  origin: string,
  method: string,
  path: string,
  body?: BodyInit,
): Promise<Result<T>> {
  const bearer = passFor(origin);
  const headers = {
    'Accept-Language': document.documentElement.lang,
    ...(bearer !== undefined && { Authorization: `Bearer ${bearer}` }),
  };
  return exchange<T>(nodes.network, origin + withTicket(path), { method, headers, body });
}

/** What a pass may not do is repeated at the page's own address, if that answers. */
async function askWithFallback<T>(
  origin: string,
  method: string,
  path: string,
  body?: BodyInit,
): Promise<Result<T>> {
  const result = await askAt<T>(origin, method, path, body);
  if (result.ok || result.code !== 'cookie_required' || !(await nodes.answers(location.origin)))
    return result;
  return askAt<T>(location.origin, method, path, body);
}

/** The pass may have expired, or be of an earlier log-in. The cookie decides. */
function dropPass(why: Refused, origin: string): boolean {
  if (why.status !== 401 || passFor(origin) === undefined) return false;
  pass.value = undefined;
  return true;
}

/** The node in use, unless the user would be logged out there. */
export function usualOrigin(): string {
  return pass.peek() === undefined && cookieUser() !== undefined ? location.origin : nodes.origin();
}

async function originFor(method: string, path: string): Promise<string> {
  if (!nodes.hasOthers.peek()) return location.origin;
  const first = WITH_COOKIES.has(path) ? location.origin : usualOrigin();
  if (isRepeatable(method) || (await nodes.answers(first))) return first;
  await nodes.failed(first);
  return WITH_COOKIES.has(path) ? nodes.origin() : usualOrigin();
}

/**
 * A request as the user who is logged in. It goes to a node that answers, and waits while the
 * nodes elect a leader. Without an answer a POST is not repeated, because the node may have
 * done it.
 */
export async function askUnchecked<T>(
  method: string,
  path: string,
  body?: object,
): Promise<Result<T>> {
  const data = encode(body);
  return attempt<T>({
    method,
    patience: PATIENCE,
    origin: () => originFor(method, path),
    send: (origin) => askWithFallback<T>(origin, method, path, data),
    failed: nodes.failed,
    sleep: nodes.sleep,
    mend: (why, origin) => method === 'GET' && dropPass(why, origin),
  });
}

/** The same with the types of the endpoint's row. */
export const ask = askUnchecked as {
  <T = object>(method: 'GET', path: string): Promise<Result<T>>;
  <M extends Change, P extends string>(
    method: M,
    path: P,
    ...body: BodyArgument<BodyOf<M, P>>
  ): Promise<Result<AnswerOf<M, P>>>;
};
