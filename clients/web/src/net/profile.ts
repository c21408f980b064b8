/** The same master playlist for TVs and other players: separate audio, and no low-latency tags. */
export function forTv(playlist: string): string {
  const url = new URL(playlist, location.origin);
  url.searchParams.set('profile', 'tv');
  return url.href;
}
