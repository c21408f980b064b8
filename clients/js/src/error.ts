import type { Failure } from './api/generated.js';

export interface Reason {
  code: string;
  message: string;
  status?: number;
  retry_ms?: number;
  failure?: Partial<Failure>;
}

/** Why a request has failed, or why a room has ended. */
export class WeirError extends Error {
  override readonly name = 'WeirError';
  /** The site's code, such as `not_found`, or the library's own, such as `no_answer`. */
  readonly code: string;
  /** The HTTP status. It is 0 in the chat, and without a response. */
  readonly status: number;
  /** How long to wait before another attempt, if the site has named a time. */
  readonly retryMs: number | undefined;
  /** The body of an HTTP response, which may name the wrong `field`. */
  readonly failure: Partial<Failure> | undefined;

  constructor({ code, message, status = 0, retry_ms, failure }: Reason) {
    super(message || code);
    this.code = code;
    this.status = status;
    this.retryMs = retry_ms;
    this.failure = failure;
  }
}

export const CLOSED = { code: 'client_closed', message: 'close() has been called' };
