// The windows that open from the chat. Each is loaded when it is opened.
import { Dialog } from '../parts/dialog';
import { later } from '../parts/later';
import { t, withTexts } from '../text';
import type { InRoom } from './hooks';

const Loading = () => <p class="muted">{t.loading}</p>;
const Bans = later(async () => (await withTexts('bans', import('./bans'))).Bans, Loading);
const Card = later(async () => (await withTexts('card', import('./card'))).Card, Loading);
const Help = later(async () => (await withTexts('help', import('./slash/help'))).Help, Loading);
const Many = later(
  async () => (await withTexts('select', import('../desk/select'))).SelectMany,
  Loading,
);
const Preferences = later(
  async () => (await withTexts('preferences', import('./dialogs/preferences'))).Preferences,
  Loading,
);
const RaidQuestion = later(
  async () => (await withTexts('question', import('./raid/question'))).RaidQuestion,
  Loading,
);
const Tools = later(
  async () => (await withTexts('tools', import('./dialogs/tools'))).Tools,
  Loading,
);

interface Props extends InRoom {
  announce(text: string): void;
  unban(user: string): void;
  report(user: string, offset: number): void;
  /** The screen shows cards itself. */
  hasCards: boolean;
}

function TypedRaid({ room, doubt, raid }: InRoom & { doubt: string; raid(): void }) {
  const close = () => {
    room.raidQuestion.value = undefined;
  };
  const accept = () => {
    close();
    raid();
  };
  return (
    <Dialog title={t.raid} close={close}>
      <RaidQuestion doubt={doubt} raid={accept} cancel={close} />
    </Dialog>
  );
}

export function Dialogs(props: Props) {
  const { room } = props;
  const [card, open] = [room.card.value, room.dialog.value];
  const close = () => {
    room.dialog.value = undefined;
  };
  if (room.raidQuestion.value) return <TypedRaid room={room} {...room.raidQuestion.value} />;
  if (card && !props.hasCards)
    return (
      <Dialog
        title={card.user}
        close={() => {
          room.card.value = undefined;
        }}
      >
        <Card room={room} {...card} report={props.report} />
      </Dialog>
    );
  if (open === 'preferences')
    return (
      <Dialog title={t.chatSettings} close={close}>
        <Preferences room={room} close={close} />
      </Dialog>
    );
  if (open === 'commands')
    return (
      <Dialog title={t.slashCommands} close={close}>
        <Help room={room} />
      </Dialog>
    );
  if (open === 'bans')
    return (
      <Dialog title={t.bannedUsers} close={close}>
        <Bans room={room} unban={props.unban} />
      </Dialog>
    );
  if (open === 'many')
    return (
      <Dialog title={t.selectMany} close={close}>
        <Many room={room} />
      </Dialog>
    );
  return open === 'tools' ? (
    <Dialog title={t.tools} close={close}>
      <Tools {...props} close={close} />
    </Dialog>
  ) : null;
}
