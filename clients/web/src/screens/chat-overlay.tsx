// The chat's messages on a transparent page: a browser source in OBS.
import { useRef } from 'preact/hooks';
import { useTitle } from '../app/hooks';
import type { Place } from '../app/router';
import { OverlayLines } from '../overlay/chat_lines';
import { chatOption } from '../overlay/chat_options';
import { FOR_CHAT } from '../overlay/feed';
import { useOverlay } from '../overlay/use_overlay';
import { t } from '../text';

export default function ChatOverlay({ name, query }: Place) {
  const list = useRef<HTMLOListElement>(null);
  const channel = name.toLowerCase();
  const key = query.get('key');
  useTitle(`${t.chat}: ${name}`);
  useOverlay(channel, key, FOR_CHAT, (source) => {
    const fadeMs = 1000 * chatOption('fade', query.get('fade'));
    const lines = new OverlayLines(list.current!, channel, key, fadeMs);
    const feed = source(undefined, { event: (e) => lines.show(e), gap: () => lines.clear() });
    return () => {
      feed.close();
      lines.clear();
    };
  });
  return (
    <main id="main">
      <h1 class="sr">
        {t.chat}: {name}
      </h1>
      <ol
        ref={list}
        class="overlay-chat outlined"
        style={{ fontSize: `${chatOption('size', query.get('size'))}px` }}
        aria-label={t.messages}
        aria-live="polite"
      />
    </main>
  );
}
