// One request to one node, and its response as a result.
import { WeirError } from '../error.js';
import type { Network } from '../net/network.js';
import type { Failure } from './generated.js';

export interface Refused {
  ok: false;
  status: number;
  code: string;
  message: string;
  /** From `Retry-After`. */
  retry_ms?: number;
  /** From `Idempotency-Status`. */
  keyStatus?: string;
  failure?: Partial<Failure>;
}

export type Result<T> = { ok: true; value: T } | Refused;

export interface Exchange {
  method: string;
  headers: Record<string, string>;
  body?: BodyInit;
}

const ANSWER_MS = 20_000;
const UPLOAD_MS = 120_000;
// For the plain errors of proxies, and of nodes before 0.6.
const CODES: Record<number, string> = {
  400: 'malformed',
  401: 'unauthorized',
  403: 'forbidden',
  404: 'not_found',
  405: 'method',
  413: 'too_big',
  429: 'rate_limited',
};

/** `Retry-After` has seconds or a date. */
function retryMsOf(response: Response): number | undefined {
  const text = response.headers.get('Retry-After') ?? '';
  const ms = /^\d+$/.test(text) ? Number(text) * 1000 : Date.parse(text) - Date.now();
  return Number.isNaN(ms) ? undefined : Math.max(0, ms);
}

function failureIn(text: string): Partial<Failure> | undefined {
  try {
    return (JSON.parse(text) as Partial<Failure> | null) ?? undefined;
  } catch {
    return undefined;
  }
}

/** It throws if the response is not that of a node. */
export async function refusalOf(response: Response): Promise<Refused> {
  const { status } = response;
  const text = await response.text();
  const failure = failureIn(text);
  if (!failure && status >= 500) throw new Error(`HTTP ${status}`); // a proxy without its node
  return {
    ok: false,
    status,
    code: failure?.error ?? CODES[status] ?? '',
    message: failure ? (failure.message ?? '') : text.trim(),
    retry_ms: retryMsOf(response),
    keyStatus: response.headers.get('Idempotency-Status') ?? undefined,
    failure,
  };
}

/** It throws if the node has not answered. */
export async function exchange<T>(
  network: Network,
  url: string,
  { method, headers, body }: Exchange,
): Promise<Result<T>> {
  const response = await network.fetch(url, {
    method,
    body,
    headers: { Accept: 'application/json', ...headers },
    cache: 'no-store',
    signal: AbortSignal.timeout(body instanceof Blob ? UPLOAD_MS : ANSWER_MS),
  });
  if (!response.ok) return refusalOf(response);
  return { ok: true, value: (response.status === 204 ? {} : await response.json()) as T };
}

/** JSON turns NaN into null, which counts as absent. A ban would then be permanent. */
export function finite(name: string, value: unknown): unknown {
  if (typeof value !== 'number' || Number.isFinite(value)) return value;
  throw new WeirError({ code: 'malformed', message: `${name} must be a number, but is ${value}` });
}

/** A Blob goes as it is, and any other body as JSON. */
export function encode(body: object | undefined, check?: typeof finite): Blob | string | undefined {
  return body === undefined || body instanceof Blob ? body : JSON.stringify(body, check);
}
