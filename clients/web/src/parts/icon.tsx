import { ICONS, type IconName } from './icons';

export function Icon({ name, class: extra = '' }: { name: IconName; class?: string }) {
  // Constants of icons.ts, nothing of the network's.
  return (
    <svg
      class={`i ${extra}`}
      viewBox="0 0 24 24"
      aria-hidden="true"
      dangerouslySetInnerHTML={{ __html: ICONS[name] }}
    />
  );
}
