// Where the site makes a change with an `Idempotency-Key` at most once.

/** These need no log-in, so their keys would have no owner. */
const WITHOUT_LOG_IN = [
  /^\/api\/(login|signup|export|reset|verify|unsubscribe|playback|payments|oidc|whip)(\/|$)/,
  /^\/api\/reports\/anonymous$/,
  /^\/api\/channels\/[^/]+\/(ticket|broadcasts\/[^/]+\/views)$/,
];

export function takesKey(path: string): boolean {
  const [route] = path.split('?');
  return !WITHOUT_LOG_IN.some((pattern) => pattern.test(route));
}
