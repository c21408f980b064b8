// The sites that a channel's owner has listed under Embedding. An entry matches the same pages as
// in the browser's check of `frame-ancestors`.
const ENTRY = /^(?:(https?:)\/\/)?(\*\.)?([a-z0-9.-]+)(?::(\d+))?$/;
const PORTS: Record<string, string> = { 'http:': '80', 'https:': '443' };

/** Reads a Content-Security-Policy header, in which a proxy may have added further policies. */
export function sitesOfPolicy(header: string): string[] {
  const own = header.split(',').find((policy) => policy.includes("worker-src 'self' blob:"));
  const sites = /frame-ancestors 'self'([^;]*)/.exec(own ?? '')?.[1] ?? '';
  return sites.split(' ').filter((site) => ENTRY.test(site));
}

function matches(site: string, page: URL, ownScheme: string): boolean {
  const [, scheme = ownScheme, wildcard, host, port] = ENTRY.exec(site) ?? [];
  if (page.protocol !== scheme && page.protocol !== 'https:') return false;
  if (wildcard ? !page.hostname.endsWith(`.${host}`) : page.hostname !== host) return false;
  return port === undefined ? page.port === '' : port === (page.port || PORTS[page.protocol]);
}

/** An entry without a scheme has `ownScheme`, the site's. HTTPS may always replace HTTP. */
export function isListed(origin: string, sites: string[], ownScheme: string): boolean {
  if (!/^https?:\/\//.test(origin)) return false; // a sandboxed page has the origin "null"
  return sites.some((site) => matches(site, new URL(origin), ownScheme));
}

/** The origins that the entries without a wildcard stand for. */
export function originsOf(sites: string[], ownScheme: string): string[] {
  const origins = sites.flatMap((site) => {
    const [, scheme = ownScheme, wildcard, host, port] = ENTRY.exec(site) ?? [];
    const rest = port === undefined ? host : `${host}:${port}`;
    return wildcard || Number(port) > 65_535 ? [] : [`${scheme}//${rest}`, `https://${rest}`];
  });
  return [...new Set(origins)];
}
