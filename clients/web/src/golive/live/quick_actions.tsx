// What a streamer does during a show. Each button opens a dialog.
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { RoomState } from '../../chat/state';
import type { Channel } from '../../net/api';
import { Dialog } from '../../parts/dialog';
import { Icon } from '../../parts/icon';
import type { IconName } from '../../parts/icons';
import { later } from '../../parts/later';
import { t, withTexts } from '../../text';
import { About, Key, PlaybackFigures } from './parts';

const Loading = () => <p class="muted">{t.loading}</p>;
const PollForm = later(
  async () => (await withTexts('poll', import('../../chat/dialogs/poll'))).PollForm,
  Loading,
);
const RaidForm = later(
  async () => (await withTexts('raid', import('../../chat/raid/raid'))).RaidForm,
  Loading,
);

interface Action {
  id: string;
  title: string;
  icon: IconName;
  /** false: the user may not do that, or what it needs has not loaded. */
  content: ComponentChildren;
  isIconOnly?: boolean;
}

interface Props {
  name: string;
  known: Channel | undefined;
  room: RoomState | undefined;
  /** Otherwise there are no buttons, but an open dialog stays. */
  isShown: boolean;
  isRerun: boolean;
  chart: ComponentChildren;
  /** The channel's title or category was saved. */
  changed(): void;
}

function actionsOf(props: Props, close: () => void): Action[] {
  const { name, known, room, isRerun, chart, changed } = props;
  const saved = () => {
    close();
    changed();
  };
  const hasChat = !known?.settings.chat_off; // viewers hear of polls and raids through it
  const mayPoll = hasChat && room?.moderates.value;
  const mayRaid = hasChat && room?.you.value?.role === 'owner';
  const figures = (
    <>
      {chart}
      <PlaybackFigures channel={name} />
    </>
  );
  const key = <Key channel={name} isLive={!isRerun} />;
  return [
    {
      id: 'title',
      title: t.quickTitle,
      icon: 'pen',
      content: known && <About channel={known} saved={saved} isInDialog />,
    },
    {
      id: 'poll',
      title: t.quickPoll,
      icon: 'check',
      content: mayPoll && <PollForm room={room} close={close} />,
    },
    {
      id: 'raid',
      title: t.raid,
      icon: 'users',
      content: mayRaid && <RaidForm room={room} close={close} />,
    },
    { id: 'figures', title: t.statistics, icon: 'statistics', content: figures, isIconOnly: true },
    { id: 'key', title: t.quickKey, icon: 'key', content: key, isIconOnly: true },
  ];
}

export function QuickActions(props: Props) {
  const [openId, open] = useState('');
  const close = () => open('');
  const actions = actionsOf(props, close).filter((action) => action.content);
  const opened = actions.find(({ id }) => id === openId);
  return (
    <>
      {props.isShown && (
        <div class="quick-actions" role="group" aria-label={t.quickActions}>
          {actions.map(({ id, title, icon, isIconOnly }) => (
            <button
              key={id}
              type="button"
              class={isIconOnly ? 'btn icon-only' : 'btn'}
              title={isIconOnly ? title : undefined}
              aria-haspopup="dialog"
              onClick={() => open(id)}
            >
              <Icon name={icon} />
              <span class={isIconOnly ? 'sr' : undefined}>{title}</span>
            </button>
          ))}
        </div>
      )}
      {opened && (
        <Dialog title={opened.title} close={close}>
          {opened.content}
        </Dialog>
      )}
    </>
  );
}
