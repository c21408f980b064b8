// A design as the value of the setting `alert_KIND` (nodes/site/alerts/style.h).
import type { AlertDesign } from '../../net/api';

const WORDS = ['seconds', 'color', 'accent', 'background', 'sound', 'volume'] as const;

export function styleText(design: AlertDesign): string {
  const words = WORDS.filter((name) => design[name] !== undefined).map(
    (name) => `${name}=${design[name]}`,
  );
  return [...(design.show === false ? ['show=off'] : []), ...words].join(' ');
}
