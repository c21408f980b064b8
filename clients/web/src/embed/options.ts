// The parameters of a frame's URL.

/** An option of the address. Its name alone turns it on. */
export function flag(query: URLSearchParams, name: string, otherwise: boolean): boolean {
  const value = query.get(name)?.toLowerCase();
  return value === undefined ? otherwise : !['0', 'false', 'no', 'off'].includes(value);
}
