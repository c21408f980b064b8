// The request that carries one piece of a file.
import type { Fetch } from '../net/network.js';

export interface Piece {
  url: string;
  headers: Record<string, string>;
  body: Blob;
  signal: AbortSignal;
  /** So many bytes of the body have left. Not every transfer can tell. */
  progress(bytes: number): void;
}

/** It throws without a response. */
export type Transfer = (piece: Piece) => Promise<Response>;

export function transferWith(send: Fetch): Transfer {
  return ({ url, headers, body, signal }) => send(url, { method: 'PATCH', headers, body, signal });
}

/** For browsers, whose `fetch` reports no progress. */
export const transferWithProgress: Transfer = ({ url, headers, body, signal, progress }) =>
  new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const request = new XMLHttpRequest();
    request.open('PATCH', url);
    for (const [name, value] of Object.entries(headers)) request.setRequestHeader(name, value);
    request.upload.onprogress = ({ loaded }) => progress(loaded);
    request.onload = () => {
      resolve(new Response(request.responseText || null, { status: request.status }));
    };
    request.onerror = request.onabort = () => reject(new Error(`${url}: no response`));
    signal.addEventListener('abort', () => request.abort());
    request.send(body);
  });
