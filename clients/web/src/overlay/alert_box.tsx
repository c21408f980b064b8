// One alert, in OBS or in the studio's preview.
import { useEffect, useMemo } from 'preact/hooks';
import { Icon } from '../parts/icon';
import type { Look } from './designs';
import { fill, type Wording } from './wording';
import './overlay.css';

export const DEFAULT_SECONDS = 6;
export const DEFAULT_COLORS = { color: '#ffffff', accent: '#ffc870', background: '#04211e' };

/** With a URL of its own, an animation begins at its first frame. */
function Picture({ file }: { file: Blob }) {
  const url = useMemo(() => URL.createObjectURL(file), [file]);
  useEffect(() => () => URL.revokeObjectURL(url), [url]);
  return <img src={url} alt="" />;
}

export function AlertBox({ wording, look }: { wording: Wording; look: Look }) {
  const { color, accent, background } = { ...DEFAULT_COLORS, ...look };
  const isBare = background === 'none';
  const classes = ['alert', isBare && 'outlined', look.image && 'pictured'].filter(Boolean);
  return (
    <p class={classes.join(' ')} style={{ color, background, '--alert-accent': accent }}>
      {look.image ? <Picture file={look.image} /> : <Icon name="star" />}
      <bdi>
        {fill(look.text, wording).map((part, i) =>
          i % 2 === 0 ? part : <bdi class="value">{part}</bdi>,
        )}
      </bdi>
    </p>
  );
}
