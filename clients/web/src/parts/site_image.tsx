// A picture that the site stores. net/pictures.ts chooses its server.
import { useLayoutEffect, useRef } from 'preact/hooks';
import { onCurrent } from '../net/nodes';
import { loadPicture } from '../net/pictures';

interface Props {
  path: string;
  onMissing?: () => void;
  class?: string;
  width?: string;
  height?: string;
  loading?: 'lazy';
}

export function SiteImage({ path, onMissing, ...attributes }: Props) {
  const img = useRef<HTMLImageElement>(null);
  // Another node or a ticket may bring a picture that has failed.
  useLayoutEffect(() => loadPicture(img.current!, path, onMissing), [onCurrent(path)]);
  return <img ref={img} alt="" {...attributes} />;
}
