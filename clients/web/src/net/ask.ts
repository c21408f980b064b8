// Requests as the user who is logged in, to whichever node answers.
import { backoffMs } from 'weir-client/net/backoff';
import type { Failure } from 'weir-client/api/generated';
import * as nodes from './nodes';
import { cookieUser, pass, passFor } from './pass';
import type { AnswerOf, BodyArgument, BodyOf, Change } from 'weir-client/api/requests';
import { withTicket } from './tickets';

export type Result<T> =
  | { ok: true; value: T }
  | { ok: false; status: number; code: string; message: string; failure?: Partial<Failure> };

const TRIES = 7; // while the nodes elect a new leader
const PAUSES = { firstMs: 300, maxMs: 1500, factor: 1.6 };
const NO_ANSWER = { ok: false, status: 0, code: 'no_answer', message: '' } as const;
const REPEATABLE = new Set(['GET', 'PUT', 'DELETE']);
const NETWORK_TRIES = 3;
const ANSWER_MS = 20_000;
const UPLOAD_MS = 120_000;

/** These set or need a cookie of the page's own address. */
const WITH_COOKIES = new Set([
  '/api/login',
  '/api/signup',
  '/api/logout',
  '/api/me/oidc',
  '/api/me/password',
]);

/** One request to the node at `origin`. It throws without an answer. */
export async function askAt<T>(
  origin: string,
  method: string,
  path: string,
  body?: BodyInit,
): Promise<Result<T>> {
  const signal = AbortSignal.timeout(body instanceof Blob ? UPLOAD_MS : ANSWER_MS);
  const bearer = passFor(origin);
  const headers = {
    'Accept-Language': document.documentElement.lang,
    ...(bearer !== undefined && { Authorization: `Bearer ${bearer}` }),
  };
  const response = await fetch(origin + withTicket(path), {
    method,
    body,
    headers,
    cache: 'no-store',
    signal,
  });
  // Public routes report a missing video in plain text. That is no failure of the node.
  if (response.status === 404 && response.headers.get('Content-Type')?.startsWith('text/plain'))
    return { ok: false, status: 404, code: 'not_found', message: (await response.text()).trim() };
  const answer = (response.status === 204 ? {} : await response.json()) as T & Partial<Failure>;
  if (response.ok) return { ok: true, value: answer };
  return {
    ok: false,
    status: response.status,
    code: answer.error ?? '',
    message: answer.message ?? '',
    failure: answer,
  };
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

function isPassing(method: string, code: string): boolean {
  return (
    code === 'unavailable' ||
    (method === 'PUT' && ['unknown_outcome', 'stopping', 'busy'].includes(code))
  );
}

/** The node in use, unless the user would be logged out there. */
export function usualOrigin(): string {
  return pass.peek() === undefined && cookieUser() !== undefined ? location.origin : nodes.origin();
}

async function originFor(method: string, path: string): Promise<string> {
  if (!nodes.hasOthers.peek()) return location.origin;
  const first = WITH_COOKIES.has(path) ? location.origin : usualOrigin();
  if (REPEATABLE.has(method) || (await nodes.answers(first))) return first;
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
  const data = body === undefined || body instanceof Blob ? body : JSON.stringify(body);
  for (let tries = 1; ; tries++) {
    const origin = await originFor(method, path);
    try {
      const result = await askWithFallback<T>(origin, method, path, data);
      if (result.ok || tries === TRIES) return result;
      // The pass may have expired, or be of an earlier log-in. The cookie decides.
      if (result.status === 401 && method === 'GET' && passFor(origin) !== undefined)
        pass.value = undefined;
      else if (!isPassing(method, result.code)) return result;
    } catch {
      await nodes.failed(origin);
      if (!REPEATABLE.has(method) || tries >= NETWORK_TRIES) return NO_ANSWER;
    }
    await nodes.sleep(backoffMs(PAUSES, tries - 1));
  }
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
