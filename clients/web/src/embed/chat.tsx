// The frame of a chat only shows it. A page of the same site would get the log-in's cookie, and
// could lay its own content over buttons that write, pay or ban. So those are in a window of ours.
import { useEffect, useRef, useState } from 'preact/hooks';
import type { RoomEvent } from 'weir-client/chat/events';
import { h } from '../app/dom';
import { ChatClient } from '../chat/client';
import { Lines } from '../chat/lines';
import { RoomState } from '../chat/state';
import { Icon } from '../parts/icon';
import { StageMessage } from '../player/stage_frame';
import { t } from '../text';
import { Frame, type Framed } from './frame';

const nothing = () => undefined;
const NO_ACTIONS = {
  delete: nothing,
  ban: nothing,
  report: nothing,
  reply: nothing,
  card: nothing,
};

/** The result ends it. */
function showLines(room: string, host: HTMLElement, onJoin: (isJoined: boolean) => void) {
  const state: RoomState = new RoomState(room, (command) => client.ask(command));
  const lines = new Lines(state, NO_ACTIONS, h('div'));
  const show = (event: RoomEvent, isUndo = false) => {
    if (event.type === 'undone') event.changes.forEach((change) => show(change, true));
    lines.show(event, isUndo);
    if (event.type === 'emote') void state.event(event, true);
  };
  const client = new ChatClient(room, null, {
    state: (now) => {
      onJoin(now === 'joined');
      if (now === 'joined') void state.load();
    },
    event: (event) => show(event),
    gap: () => lines.system(t.gap),
  });
  host.prepend(lines.element);
  return () => {
    lines.element.remove();
    lines.close();
    client.close();
  };
}

function openWindow(click: MouseEvent): void {
  const { href } = click.currentTarget as HTMLAnchorElement;
  click.preventDefault();
  window.open(href, '_blank', 'noopener,popup,width=400,height=700');
}

function Messages({ name }: { name: string }) {
  const host = useRef<HTMLDivElement>(null);
  const [isJoined, onJoin] = useState(false);
  useEffect(() => showLines(name, host.current!, onJoin), [name]);
  return (
    <section class="chat" aria-label={t.chat}>
      <div class="frame-lines" ref={host} />
      <p class="chat-status connecting" role="status">
        {!isJoined && t.connecting}
      </p>
      <a class="btn" href={`/dock/${name}`} target="_blank" rel="noopener" onClick={openWindow}>
        <Icon name="out" />
        {t.writeInChat}
      </a>
    </section>
  );
}

export function ChatFrame({ name, channel }: Framed) {
  const content = () => {
    if (!channel) return <StageMessage title={t.loading} isBusy />;
    if (channel.settings.chat_off) return <StageMessage title={t.frameWithoutChat} />;
    return <Messages name={name} />;
  };
  return (
    <Frame name={name} channel={channel} page={`/${channel?.address ?? name}`}>
      {content()}
    </Frame>
  );
}
