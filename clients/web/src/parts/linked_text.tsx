// A user's plain text, in which URLs are links.
import { pieces } from '../chat/text';

export function LinkedText({ text }: { text: string }) {
  const parts = pieces(text).map(({ href, text: shown }) =>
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
