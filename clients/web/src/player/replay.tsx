// The chat as it was, in step with the picture.
import { useEffect, useRef } from 'preact/hooks';
import { h } from '../app/dom';
import { clock } from '../app/format';
import type { Message, Notice } from 'weir-client/chat/events';
import { FoldButton, isFolded } from '../chat/fold';
import { messageLine } from '../chat/line';
import { noticeText } from '../chat/notices';
import { json, type ChatReplay } from '../net/api';
import { backoffMs } from 'weir-client/net/backoff';
import { t } from '../text';
import type { Timeline } from './timeline';

type Item = ChatReplay['items'][number] & { event: Message | Notice };

const WINDOW_MS = 10_000;
const AHEAD_MS = 2000;
const SHARED_AGE_MS = 1000; // a relay's answer may lack the messages of this time
const HISTORY = 30;
const LINES_MAX = 150;
const TICK_MS = 250;
const PAUSE_MS = 1000; // between requests that bring the replay no further
const RETRIES = { firstMs: 2000, maxMs: 15_000 };
const NEAR_END_PX = 60;

function lineOf(timeline: Timeline, { at_ms, event }: Item): HTMLElement {
  if (event.type === 'notice')
    return h(
      'li',
      { class: 'notice', hidden: noticeText(event) === '' },
      h('bdi', {}, noticeText(event)),
    );
  const line = messageLine(
    { emoteUrl: (name) => `/api/channels/${timeline.channel}/emotes/${name}` },
    event,
  );
  line
    .querySelector('time')!
    .replaceWith(
      h(
        'button',
        { type: 'button', class: 'num', tabindex: -1, onclick: () => timeline.jump(at_ms / 1000) },
        clock(at_ms / 1000),
      ),
    );
  return line;
}

/** Returns the function that brings the list up to date. */
function follow(timeline: Timeline, list: HTMLElement): () => void {
  const begin = (at: number) => ({
    at,
    loaded: at,
    offset: -1,
    history: HISTORY,
    items: [] as Item[],
    isBusy: false,
    cut: timeline.cut,
  });
  let run = begin(-Infinity);
  let failures = 0;
  const load = async (r: typeof run) => {
    const from = r.loaded - (r.loaded % WINDOW_MS); // all viewers ask a relay for the same windows
    const to = from + WINDOW_MS;
    const known = timeline.overview.peek()?.live
      ? Math.max(0, timeline.overview.peek()!.duration_ms - SHARED_AGE_MS)
      : Infinity;
    r.isBusy = true;
    const page = await json<{ items: Item[] }>(
      `/api/channels/${timeline.channel}/broadcasts/${timeline.broadcast}/chat?from_ms=${from}&to_ms=${to}&history=${r.history}`,
      true,
    ).catch(() => undefined);
    if (page) {
      r.items.push(...page.items.filter((item) => item.event.offset > r.offset));
      r.offset = r.items[r.items.length - 1]?.event.offset ?? r.offset;
      r.loaded = Math.min(to, known);
      r.history = 0;
      failures = 0;
    }
    const pause = page ? PAUSE_MS : backoffMs(RETRIES, failures++);
    setTimeout(
      () => {
        r.isBusy = false;
      },
      r.loaded === to ? 0 : pause,
    );
  };
  return () => {
    const at = Math.round(timeline.position.peek() * 1000);
    if (at < run.at - PAUSE_MS || at > run.loaded + WINDOW_MS || run.cut !== timeline.cut) {
      run = begin(at);
      list.replaceChildren();
    }
    run.at = at;
    if (!run.isBusy && run.loaded < at + AHEAD_MS) void load(run);
    if ((run.items[0]?.at_ms ?? Infinity) > at) return;
    const follows = list.scrollHeight - list.scrollTop - list.clientHeight < NEAR_END_PX;
    while (run.items[0] && run.items[0].at_ms <= at)
      list.append(lineOf(timeline, run.items.shift()!));
    while (list.childElementCount > (follows ? 1 : 5) * LINES_MAX) list.firstElementChild!.remove();
    if (follows) list.scrollTop = list.scrollHeight;
  };
}

interface Props {
  timeline: Timeline;
  toLive?: () => void;
}

export function ReplayBody({ timeline, toLive }: Props) {
  const list = useRef<HTMLOListElement>(null);
  useEffect(() => {
    const timer = setInterval(follow(timeline, list.current!), TICK_MS);
    return () => clearInterval(timer);
  }, [timeline]);
  return (
    <>
      <div class="chat-body">
        <ol ref={list} class="lines" aria-label={t.messages} tabIndex={0} />
      </div>
      <p class="muted small">
        {toLive ? (
          <button type="button" class="btn full" onClick={toLive}>
            {t.liveChat}
          </button>
        ) : (
          t.replayText
        )}
      </p>
    </>
  );
}

/** While it is folded, it draws and requests nothing. */
export function Replay(props: Props) {
  const isOpen = !isFolded.value;
  return (
    <aside class="chat replay" aria-label={t.replay} data-folded={isOpen ? undefined : ''}>
      <header>
        <h2 class="grow">{t.replay}</h2>
        <span class="chat-status num">{isOpen && clock(props.timeline.position.value)}</span>
        <span class="fold-place">
          <FoldButton />
        </span>
      </header>
      {isOpen && <ReplayBody {...props} />}
    </aside>
  );
}
