// Refuses what the server could not refuse under its nonce, or would misunderstand.
import { WeirError } from '../error.js';

const BYTES_MAX = 15_000; // a frame above 16 KiB closes the connection, at each attempt

function refuse(message: string): never {
  throw new WeirError({ code: 'bad_request', message });
}

function checkValue(name: string, value: unknown): unknown {
  // JSON turns NaN into null, and a ban with null seconds is permanent.
  if (typeof value === 'number' && !Number.isSafeInteger(value))
    refuse(`${name} must be a whole number, but it is ${value}`);
  if (typeof value === 'string' && value.includes('\0')) refuse(`${name} has a control character`);
  return value;
}

/** The request with these options and fields. It throws a WeirError if it can't be sent. */
export function checked<T extends object>(options: unknown, fields: T): T {
  // `ban(user, 60)` would otherwise be permanent too.
  if (typeof options !== 'object') refuse(`options must be an object, but are ${String(options)}`);
  const request = { ...options, ...fields };
  if (new Blob([JSON.stringify(request, checkValue)]).size > BYTES_MAX)
    refuse(`a request has at most ${BYTES_MAX} bytes`);
  return request;
}
