// A random name by which servers tell this browser from others at its address. It changes daily.
import { recall, remember } from '../app/store';

const DAY_MS = 86_400_000;

let name: string | undefined;

function nameOfToday(): string {
  const today = String(Math.floor(Date.now() / DAY_MS));
  const [day, stored = ''] = (recall('viewer') ?? '').split(' ');
  if (day === today && /^_[0-9a-f]{20}$/.test(stored)) return stored;
  const bytes = [...crypto.getRandomValues(new Uint8Array(10))];
  const fresh = `_${bytes.map((byte) => byte.toString(16).padStart(2, '0')).join('')}`;
  remember('viewer', `${today} ${fresh}`);
  return fresh;
}

/**
 * Also sets the cookie that names it to the page's own address. A parameter would split the
 * cache of a CDN there. An embedded player may set only a partitioned cookie.
 */
export function viewerName(): string {
  if (name !== undefined) return name;
  name = nameOfToday();
  const isEmbedded = window.top !== window && location.protocol === 'https:';
  const scope = isEmbedded ? 'SameSite=None; Secure; Partitioned' : 'SameSite=Lax';
  try {
    document.cookie = `weir_viewer=${name}; Path=/hls/; ${scope}`;
  } catch {
    // A sandboxed frame has no cookies.
  }
  return name;
}
