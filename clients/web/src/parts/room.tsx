// The chat beside a screen. Its lines are appended and never drawn again.
import { useEffect, useRef } from 'preact/hooks';
import { ChatPanel, type PanelOptions } from '../chat/panel';
import { useCalm } from '../player/calm';
import { t } from '../text';

export function Room({
  channel,
  owner,
  options,
}: {
  channel: string;
  owner: string;
  options?: PanelOptions & { panel?: (panel: ChatPanel) => void };
}) {
  const element = useRef<HTMLElement>(null);
  const panel = useRef<ChatPanel>(undefined);
  const isCalm = useCalm();
  useEffect(() => {
    if (!isCalm) return undefined;
    panel.current = new ChatPanel(channel, element.current!, options);
    options?.panel?.(panel.current);
    return () => panel.current?.close();
  }, [channel, isCalm]);
  useEffect(() => panel.current?.setOwner(owner), [channel, owner, isCalm]);
  return <aside ref={element} class="chat" aria-label={t.chat} />;
}
