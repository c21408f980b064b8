// The moderators' tools. Each form has a tab.
import { useState } from 'preact/hooks';
import { Field } from '../../parts/field';
import { CustomForm } from '../../parts/form';
import { Tabs } from '../../parts/tabs';
import { t } from '../../text';
import { useAct, type InRoom } from '../hooks';
import { RaidForm } from '../raid/raid';
import { oneLine } from '../text';
import { PollForm } from './poll';

interface Props extends InRoom {
  announce(text: string): void;
  close(): void;
}

function Announcement({ announce, close }: Props) {
  return (
    <CustomForm
      button={t.announce}
      send={({ text = '' }) => ({ ok: true, value: announce(oneLine(text)) })}
      done={close}
    >
      <Field label={t.announcement} name="text" required maxLength={500} dir="auto" />
    </CustomForm>
  );
}

function Moderating({ room, close }: Props) {
  const { act, problem } = useAct(room);
  const open = (dialog: 'many' | 'commands') => () => {
    room.dialog.value = dialog;
  };
  const clear = () => void act({ type: 'clear' }).then((ok) => ok && close());
  return (
    <>
      {problem}
      <div class="row wrap tools-more">
        <a class="btn" href={`/-/moderate/${room.name}`} onClick={close}>
          {t.moderate}
        </a>
        <button type="button" class="btn" onClick={open('many')}>
          {t.selectMany}
        </button>
        <button type="button" class="btn" onClick={open('commands')}>
          {t.slashCommands}
        </button>
        <button type="button" class="btn danger" onClick={clear}>
          {t.clearChat}
        </button>
      </div>
    </>
  );
}

export function Tools(props: Props) {
  const isOwner = props.room.you.value?.role === 'owner';
  const tabs = [
    ...(isOwner ? [{ id: 'raid', title: t.raid, content: <RaidForm {...props} /> }] : []),
    { id: 'poll', title: t.quickPoll, content: <PollForm {...props} /> },
    { id: 'announcement', title: t.announcement, content: <Announcement {...props} /> },
  ];
  const [wanted, choose] = useState('');
  const chosen = tabs.find(({ id }) => id === wanted) ?? tabs[0]!;
  return (
    <>
      <Tabs label={t.tools} tabs={tabs} chosen={chosen.id} choose={choose} />
      <Moderating {...props} />
    </>
  );
}
