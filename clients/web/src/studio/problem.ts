// Why the studio can't do something. The code names a text of `studioProblems`.

export class Problem extends Error {
  /** `detail` is a node's or the browser's own message. */
  constructor(
    readonly code: string,
    detail = '',
  ) {
    super(detail);
  }
}

export function problemOf(error: unknown, code: string): Problem {
  if (error instanceof Problem) return error;
  return new Problem(code, error instanceof Error ? error.message : '');
}
