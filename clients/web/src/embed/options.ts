// The parameters of a frame's URL.

/** An option of the address. Its name alone turns it on. */
export function flag(query: URLSearchParams, name: string, otherwise: boolean): boolean {
  const value = query.get(name)?.toLowerCase();
  return value === undefined ? otherwise : !['0', 'false', 'no', 'off'].includes(value);
}

/** A language, or on or off. undefined: the viewer's own choice applies. `no` is Norwegian. */
export function captionsOf(query: URLSearchParams): string | boolean | undefined {
  const value = query.get('captions')?.toLowerCase();
  if (value === undefined) return undefined;
  if (['0', 'false', 'off'].includes(value)) return false;
  return value !== 'yes' && value !== 'on' && /^[a-z]{2,3}(-[a-z0-9]+)*$/.test(value)
    ? value
    : true;
}

export function isMutedBy(query: URLSearchParams): boolean {
  return flag(query, 'muted', flag(query, 'mute', false));
}
