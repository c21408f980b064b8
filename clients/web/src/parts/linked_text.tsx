// A user's plain text, in which URLs are links.
import { pieces } from '../chat/text';

export function LinkedText({ text, split = pieces }: { text: string; split?: typeof pieces }) {
  const parts = split(text).map(({ href, text: shown }) =>
    href ? (
      <a href={href} target="_blank" rel="noopener noreferrer nofollow">
        {shown}
      </a>
    ) : (
      shown
    ),
  );
  return <>{parts}</>;
}
