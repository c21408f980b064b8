// Entries of the moderation log.
import { day, span } from '../app/format';
import type { Action } from 'weir-client/chat/events';
import { useAct, type InRoom } from '../chat/hooks';
import { changedText } from '../chat/settings';
import { Icon } from '../parts/icon';
import { t } from '../text';
import { useStill } from './still';

function textOf(a: Action): string {
  switch (a.type) {
    case 'ban':
      return a.seconds ? t.wasTimedOut(a.user, span(a.seconds)) : t.wasBanned(a.user);
    case 'unban':
      return t.mayWriteAgain(a.user);
    case 'deleted':
      return `${t.deletedMessage} (${a.user ?? '…'})`;
    case 'restored':
      return t.restoredMessage;
    case 'slow':
      return changedText('slow', a.seconds);
    case 'setting':
      return changedText(a.setting, a.value);
    case 'pin':
      return a.target < 0 ? t.unpin : `${t.pinned} (${a.user})`;
    case 'purged':
      return a.user === '' ? t.clearChat : `${t.purge} (${a.user})`;
    case 'review':
      return `${a.allow ? t.letThrough : t.remove} (${a.user}): ${a.text}`;
    case 'filter':
      return `${t.filterActions[a.action]}: ${a.pattern}`;
    case 'ban_list':
      return t.switched(t.bansOf(a.channel), Number(a.on));
    case 'decide':
      return `${t.pollOrPrediction}: ${t.contestStates[a.status]}`;
    case 'stage':
      return `${t.stageActions[a.action]} (${a.user || t.speakerNumber(String(a.speaker))})`;
  }
}

export function Actions({ room, items }: InRoom & { items: Action[] }) {
  const { act, problem } = useAct(room);
  const { rows, listeners } = useStill(items);
  const you = room.you.value;
  const mayUndo = (a: Action) =>
    a.undone_by === '' &&
    a.type !== 'decide' &&
    a.type !== 'stage' &&
    (a.type !== 'review' || a.allow) &&
    (a.by === you?.user || you?.role !== 'moderator');
  return (
    <>
      <ul class="list" {...listeners}>
        {rows.map((a) => (
          <li key={a.offset}>
            <div class="grow">
              <bdi>{a.undone_by ? <s>{textOf(a)}</s> : textOf(a)}</bdi>
              <p class="muted small">
                {day(a.time)} · <bdi>{a.by}</bdi>
                {a.type === 'ban' && a.reason && (
                  <>
                    {' '}
                    · <bdi>{a.reason}</bdi>
                  </>
                )}
                {a.undone_by && ` · ${t.undoneBy(a.undone_by)}`}
              </p>
            </div>
            {mayUndo(a) && (
              <button
                type="button"
                class="btn"
                aria-label={`${t.undo}: ${textOf(a)}`}
                onClick={() => void act({ type: 'undo', moderator: a.by, target: a.offset })}
              >
                <Icon name="undo" />
                {t.undo}
              </button>
            )}
          </li>
        ))}
      </ul>
      {problem}
    </>
  );
}
