// The chat beside a screen. Its lines are appended and never drawn again.
import { useEffect, useRef } from 'preact/hooks';
import { isFolded } from '../chat/fold';
import { ChatPanel, type PanelOptions } from '../chat/panel';
import { useCalm } from '../player/calm';
import { t } from '../text';

interface Props {
  channel: string;
  owner: string;
  /** The owner has turned the chat off (chat/off.ts). A note says so instead. */
  isOff?: boolean;
  /** With `panel`, the screen needs the room, and the connection stays while the chat is off. */
  options?: PanelOptions & { panel?: (panel: ChatPanel) => void };
}

function Panel({ channel, owner, options, isOff = false }: Props) {
  const element = useRef<HTMLElement>(null);
  const panel = useRef<ChatPanel>(undefined);
  const isCalm = useCalm();
  const hasFolded = options?.links === true && isFolded.value;
  useEffect(() => {
    if (!isCalm) return undefined;
    panel.current = new ChatPanel(channel, element.current!, options);
    options?.panel?.(panel.current);
    return () => panel.current?.close();
  }, [channel, isCalm]);
  useEffect(() => panel.current?.setOwner(owner), [channel, owner, isCalm]);
  const isHidden = hasFolded || isOff;
  useEffect(() => panel.current?.setHidden(isHidden), [channel, isHidden, isCalm]);
  return (
    <aside
      ref={element}
      class="chat"
      aria-label={t.chat}
      hidden={isOff}
      data-folded={hasFolded ? '' : undefined}
    />
  );
}

export function Room(props: Props) {
  const { isOff, options } = props;
  return (
    <>
      {(!isOff || options?.panel) && <Panel {...props} />}
      {isOff && <p class="chat-off muted">{t.chatIsOff}</p>}
    </>
  );
}
