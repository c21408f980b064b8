// Starts a raid. Its target is chosen among the live channels, or typed.
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { number } from '../../app/format';
import { useSteady } from '../../app/hooks';
import { toast } from '../../app/toast';
import { ChannelAvatar, ChannelName } from '../../parts/channel_identity';
import { Labelled } from '../../parts/field';
import { CustomForm, type Values } from '../../parts/form';
import { Icon } from '../../parts/icon';
import { t } from '../../text';
import { askRoom, type InRoom } from '../hooks';
import { nameOf } from '../text';
import { doubtAbout } from './doubt';
import { RaidQuestion } from './question';
import { useTargets, type Target } from './targets';
import '../../style/chat_tools.css';

interface GroupProps {
  title: string;
  targets: Target[];
  chosen: string;
  choose(channel: string): void;
}

function Group({ title, targets, chosen, choose }: GroupProps) {
  const steady = useSteady(targets, (target) => target.channel, '')!;
  if (steady.length === 0) return null;
  return (
    <div role="group" aria-label={title}>
      <h3 class="muted small">{title}</h3>
      {steady.map((target) => (
        <button
          key={target.channel}
          type="button"
          class="row"
          aria-pressed={target.channel === chosen}
          onClick={() => choose(target.channel)}
        >
          <ChannelAvatar name={target.channel} of={target} size="s" />
          <span class="grow">
            <strong class="one">
              <ChannelName name={target.channel} of={target} />
            </strong>
            <span class="muted small one" dir="auto">
              {[target.category, target.title].filter(Boolean).join(' · ')}
            </span>
          </span>
          {target.rerun && <span class="mark">{t.rerun}</span>}
          {target.viewers !== undefined && (
            <span class="row tight muted small num">
              <Icon name="users" />
              <span class="sr">{t.viewers}</span> {number(target.viewers)}
            </span>
          )}
        </button>
      ))}
    </div>
  );
}

function Targets({
  own,
  typed,
  ...choice
}: { own: string; typed: string } & Pick<GroupProps, 'chosen' | 'choose'>) {
  const targets = useTargets(own, typed);
  const isEmpty = targets && targets.followed.length + targets.others.length === 0;
  return (
    <div class="raid-targets">
      {!targets && <p class="muted">{t.loading}</p>}
      {isEmpty && <p class="muted">{typed === '' ? t.raidNobodyLive : t.raidNoMatch}</p>}
      {targets && <Group title={t.raidFollowed} targets={targets.followed} {...choice} />}
      {targets && <Group title={t.raidOthers} targets={targets.others} {...choice} />}
    </div>
  );
}

export function RaidForm({ room, close }: InRoom & { close(): void }) {
  const field = useRef<HTMLInputElement>(null);
  const [typed, setTyped] = useState('');
  const [chosen, setChosen] = useState('');
  const [question, setQuestion] = useState<{ doubt: string; answer(isSure: boolean): void }>();
  useLayoutEffect(() => () => question?.answer(false), [question]);
  const isSure = (doubt: string) =>
    new Promise<boolean>((answer) => setQuestion({ doubt, answer })).finally(() => {
      setQuestion(undefined);
      field.current?.focus();
    });
  const send = async (values: Values) => {
    const channel = nameOf(values.channel);
    const doubt = await doubtAbout(channel, room.name);
    const isStillWanted = field.current !== null && nameOf(field.current.value) === channel;
    if (!isStillWanted || (doubt && !(await isSure(doubt)))) return undefined;
    return askRoom(room, { type: 'raid', channel }, 'channel');
  };
  const edit = (value: string) => {
    setChosen(nameOf(value));
    setTyped(nameOf(value));
    question?.answer(false);
  };
  const choose = (channel: string) => {
    field.current!.value = channel;
    field.current!.dispatchEvent(new Event('input', { bubbles: true })); // clears its error
    setTyped(typed); // the list stays as it is
  };
  const done = () => {
    toast(t.raidStarted);
    close();
  };
  return (
    <CustomForm button={false} isDisposable send={send} done={done}>
      <Labelled label={t.raidWhom} hint={t.raidHint}>
        {(link) => (
          <input
            {...link}
            ref={field}
            name="channel"
            required
            dir="auto"
            autocapitalize="none"
            autocomplete="off"
            spellcheck={false}
            onInput={(e) => edit(e.currentTarget.value)}
          />
        )}
      </Labelled>
      {question ? (
        <RaidQuestion
          doubt={question.doubt}
          raid={() => question.answer(true)}
          cancel={() => question.answer(false)}
        />
      ) : (
        <>
          <Targets own={room.name} typed={typed} chosen={chosen} choose={choose} />
          <button class="btn main">{t.raid}</button>
        </>
      )}
    </CustomForm>
  );
}
