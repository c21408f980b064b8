// Stands over the oldest lines: the pinned message, polls and predictions.
import { useRef, useState } from 'preact/hooks';
import { replace } from '../app/dom';
import { clock, number } from '../app/format';
import { Icon } from '../parts/icon';
import { userName } from '../app/session';
import { later } from '../parts/later';
import { t, withTexts } from '../text';
import type { Contest, Pin } from 'weir-client/chat/events';
import { useAct, useSecondsUntil, type InRoom } from './hooks';
import { textNodes } from './line';

const SubscribeToChat = later(
  async () => (await withTexts('subscribe', import('../parts/subscribe'))).SubscribeToChat,
  () => null,
);

const RESULT_S = 60;
const USUAL_STAKE = 10;
const SAMPLED_MS = 10_000;

function Pinned({ room, pin }: InRoom & { pin: Pin }) {
  const [isHidden, hide] = useState(false);
  const { act, problem } = useAct(room);
  const moderates = room.moderates.value;
  if (isHidden) return null;
  return (
    <section class="pinned" aria-label={t.pinned}>
      <div class="row">
        <Icon name="pin" class="warm" />
        <p class="grow">
          <strong>{pin.user}</strong>:{' '}
          <bdi
            ref={(el) => {
              if (el) replace(el, ...textNodes(room, pin.text, pin.emotes));
            }}
          />
        </p>
        <button
          type="button"
          class="quiet"
          onClick={() => (moderates ? void act({ type: 'pin', target: -1 }) : hide(true))}
        >
          {moderates ? t.unpin : t.close}
        </button>
      </div>
      {problem}
    </section>
  );
}

function Choosing({ room, contest: c }: InRoom & { contest: Contest }) {
  const { act, problem } = useAct(room);
  const stake = useRef<HTMLInputElement>(null);
  const [startsOpen] = useState(
    matchMedia('(min-width: 861px) and (min-height: 600px), (hover: hover) and (min-height: 600px)')
      .matches,
  ); // it would cover a phone's chat
  const left = useSecondsUntil(room, c.ends + RESULT_S * 1000) - RESULT_S;
  const [you, moderates, hasStakes] = [
    room.you.value,
    room.moderates.value,
    c.type === 'prediction',
  ];
  const own = you?.votes.find((v) => v.id === c.id);
  const isUndecided = c.status === 'open' || (hasStakes && c.status === 'closed');
  const mayVote = c.status === 'open' && Boolean(you?.user) && !own;
  const counts = hasStakes ? c.points : c.votes;
  const total = counts.reduce((a, b) => a + b, 0) || 1;
  const [picked, pick] = useState<number>(); // points are staked with a second click
  const press = (option: number) => {
    if (mayVote && hasStakes) pick(option);
    else if (mayVote) void vote(option);
  };
  const vote = async (option: number) => {
    if (stake.current?.reportValidity() === false) return;
    if (await act({ type: 'vote', id: c.id, option, points: stake.current?.valueAsNumber }))
      await room.load();
  };
  // A contest of an earlier audience has no events any more.
  const decideAndLoad = async (status: string, winner?: number) => {
    if (await act({ type: 'decide', id: c.id, status, winner })) await room.load();
  };
  const decide = (status: string, winner?: number) => void decideAndLoad(status, winner);
  if (!isUndecided && left <= -RESULT_S) return null;
  return (
    <details class={`contest ${c.type}`} open={startsOpen}>
      <summary>
        <span class="mark">{t.contestKinds[c.type]}</span> <bdi>{c.title}</bdi>{' '}
        <span class="muted small num">
          {c.status === 'open' ? clock(Math.max(0, left)) : t.contestStates[c.status]}
        </span>
      </summary>
      <div class="stack tight">
        {c.options.map((option, i) => (
          <div class="row" key={i}>
            <button
              type="button"
              class="vote grow"
              aria-pressed={(own?.option ?? picked) === i}
              aria-disabled={!mayVote}
              style={{ '--v': `${(100 * counts[i]!) / total}%` }}
              onClick={() => press(i)}
            >
              <bdi class="grow">{option}</bdi>
              {c.status === 'resolved' && c.winner === i && <strong>{t.winner}</strong>}{' '}
              <span class="num">{number(counts[i]!)}</span>
            </button>
            {moderates && hasStakes && c.status === 'closed' && (
              <button
                type="button"
                class="quiet"
                aria-label={`${t.winner}: ${option}`}
                onClick={() => {
                  if (confirm(t.winnerSure(option))) decide('resolved', i);
                }}
              >
                {t.winner}
              </button>
            )}
          </div>
        ))}
        {mayVote && picked !== undefined && (
          <div class="row">
            <label class="row small grow">
              {t.stake(you!.points)}
              <input
                ref={stake}
                type="number"
                min={1}
                max={you!.points}
                required
                defaultValue={String(Math.min(USUAL_STAKE, you!.points))}
              />
            </label>
            <button type="button" class="btn main" onClick={() => void vote(picked)}>
              {t.placeStake}
            </button>
          </div>
        )}
        {hasStakes && mayVote && picked === undefined && (
          <p class="muted small">{t.predictionText}</p>
        )}
        {hasStakes && own && <p class="muted small">{t.staked(own.points)}</p>}
        {moderates && isUndecided && (
          <div class="row">
            {c.status === 'open' && (
              <button type="button" class="quiet" onClick={() => decide('closed')}>
                {t.endNow}
              </button>
            )}
            <button type="button" class="quiet" onClick={() => decide('cancelled')}>
              {t.cancel}
            </button>
          </div>
        )}
        {problem}
      </div>
    </details>
  );
}

export function Board({ room }: InRoom) {
  const pin = room.pin.value;
  const isSampled = useSecondsUntil(room, room.sampledAt.value + SAMPLED_MS) > 0;
  const you = room.you.value;
  const mayWrite = you
    ? you.tier > 0 || you.role === 'vip' || room.moderates.value
    : userName() !== undefined;
  const needsSubscription = Boolean(room.settings.value.subscribers_only) && !mayWrite;
  return (
    <>
      {needsSubscription && <SubscribeToChat channel={room.name} />}
      {isSampled && (
        <p class="muted small" role="status">
          {t.sampled}
        </p>
      )}
      {pin && <Pinned key={pin.target} room={room} pin={pin} />}
      {Object.values(room.contests.value).map((c) => (
        <Choosing key={c.id} room={room} contest={c} />
      ))}
    </>
  );
}
