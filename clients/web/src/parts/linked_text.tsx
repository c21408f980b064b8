// A user's plain text, in which URLs are links.
import type { ComponentChildren } from 'preact';
import { pieces } from '../chat/text';

interface Props {
  text: string;
  split?: typeof pieces;
  /** Shows the text between the links. */
  plain?: (text: string) => ComponentChildren;
}

export function LinkedText({ text, split = pieces, plain = (same) => same }: Props) {
  const parts = split(text).map(({ href, text: shown }) =>
    href ? (
      <a href={href} target="_blank" rel="noopener noreferrer nofollow">
        {shown}
      </a>
    ) : (
      plain(shown)
    ),
  );
  return <>{parts}</>;
}
