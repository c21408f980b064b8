// A face is a pebble: the user's picture, or the first letter on a colour of the name's own.
import { signal } from '@preact/signals';
import { useState } from 'preact/hooks';
import { hue } from '../app/format';
import { onCurrent } from '../net/nodes';
import { SiteImage } from './site_image';

/** Grows when the user's own picture changes: browsers keep the old one for minutes. */
export const renewed = signal(0);

const first = (text: string): string => [...text.replace(/^[\s@#]+/, '')][0]?.toUpperCase() ?? '?';

export function Pebble({
  user,
  text = user,
  size = '',
  picture = true,
  image,
}: {
  user: string;
  text?: string;
  size?: '' | 's' | 'l' | 'xl';
  picture?: boolean;
  image?: string;
}) {
  const path =
    image ??
    `/api/users/${user}/picture?optional=1${renewed.value > 0 ? `&v=${renewed.value}` : ''}`;
  const url = onCurrent(path);
  const [missing, miss] = useState('');
  return (
    <span class={`peb ${size}`} style={{ '--hue': hue(user) }} aria-hidden="true">
      {!picture || missing === url || user === '' ? (
        first(text)
      ) : (
        <SiteImage path={path} loading="lazy" onMissing={() => miss(url)} />
      )}
    </span>
  );
}
