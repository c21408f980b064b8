// The studio of a channel. Its pages are in golive/.
import { useLoaded } from '../app/hooks';
import { go, type Place } from '../app/router';
import { hasMeFailed, loadMe, me } from '../app/session';
import { toast } from '../app/toast';
import { useUser } from '../app/use_user';
import { pageOf, sectionsOf } from '../golive/tabs';
import { useMoney } from '../golive/use_money';
import { ask, site, stream, type Me } from '../net/api';
import { CardsLoading } from '../parts/cards_loading';
import { Empty } from '../parts/empty';
import { Icon } from '../parts/icon';
import { later } from '../parts/later';
import { explain } from '../parts/problem';
import { PlainScreen, SideBarScreen } from '../parts/side_bar';
import { t, withTexts } from '../text';
import { loadTierNames } from '../tiers/offer';

const FirstStepsNote = later(
  async () => (await withTexts('steps', import('../admin/steps'))).FirstStepsNote,
  () => null,
);
const CutButton = later(
  async () => (await withTexts('cut', import('../recording/cut'))).CutButton,
  () => null,
);
const Dashboard = later(
  async () => (await withTexts('dashboard', import('../golive/live/dashboard'))).Dashboard,
);
const OutageStudio = later(
  async () => (await withTexts('outage', import('../golive/outage'))).OutageStudio,
);

const LIVE_MS = 3000;

function Start() {
  const isChosen = useLoaded(site, 'site').value?.streamers === 'chosen';
  const create = async () => {
    const answer = await ask('POST', '/api/channels', {});
    if (answer.ok) await loadMe();
    else toast(explain(answer));
  };
  if (isChosen && me.value?.role !== 'operator' && !me.value?.sso_streamer) {
    return (
      <div class="box stack">
        <h2>{t.noOwnChannel}</h2>
        <p>{t.problems.streamers_chosen}</p>
      </div>
    );
  }
  return (
    <div class="box stack">
      <h2>{t.noOwnChannel}</h2>
      <p>{t.noOwnChannelText}</p>
      <p>
        <button type="button" class="btn main" onClick={() => void create()}>
          <Icon name="cam" />
          {t.createChannel}
        </button>
      </p>
    </div>
  );
}

function LiveCut({ name }: { name: string }) {
  const live = useLoaded(async () => (await stream(name)) ?? null, name, LIVE_MS).value;
  return live ? <CutButton channel={name} broadcast={live.broadcast} /> : null;
}

interface StudioProps {
  user: Me;
  /** Of the channel. */
  name: string;
  page: string;
}

function ChannelChoice({ user, name, page }: StudioProps) {
  const names = [...new Set([...user.channels, name])];
  if (names.length === 1)
    return (
      <p class="muted one">
        <bdi>{name}</bdi>
      </p>
    );
  const choose = ({ currentTarget: list }: { currentTarget: HTMLSelectElement }) => {
    const chosen = list.value;
    list.value = name; // the user may stay, to keep unsaved edits
    go(`/-/go-live/${chosen}/${page}`);
  };
  return (
    <select class="round" aria-label={t.channel} value={name} onChange={choose}>
      {names.map((each) => (
        <option key={each}>{each}</option>
      ))}
    </select>
  );
}

function Actions({ name, page }: StudioProps) {
  return (
    <>
      <a class="btn" href={`/${name}`} aria-label={t.toChannel}>
        <Icon name="eye" />
        <span class="wide">{t.toChannel}</span>
      </a>
      {page !== 'studio' && <LiveCut name={name} />}
      {page === 'studio' && (
        <a class="btn" href={`/-/moderate/${name}`}>
          <Icon name="shield" />
          {t.moderate}
        </a>
      )}
    </>
  );
}

function Notes({ user, name, page }: StudioProps) {
  const reason = user.suspended_channels?.[name];
  return (
    <>
      {user.role === 'operator' && page === 'studio' && <FirstStepsNote />}
      {reason !== undefined && (
        <p class="note err" role="alert">
          <Icon name="warn" />
          <span>
            {t.channelSuspended} <bdi>{reason}</bdi>
          </span>
        </p>
      )}
    </>
  );
}

function Refused({ status }: { status: number }) {
  if (status === 404)
    return (
      <Empty title={t.noChannel}>
        <p>{t.noChannelText}</p>
      </Empty>
    );
  return (
    <Empty title={t.notYours}>
      <p>{t.notYoursText}</p>
    </Empty>
  );
}

/** Only for those who may change the channel. */
function Studio({ query, ...props }: StudioProps & Pick<Place, 'query'>) {
  const { user, name, page } = props;
  const isOwner = user.channels.includes(name);
  const hasMoney = useMoney(name, isOwner);
  loadTierNames(name);
  const right = useLoaded(() => ask('GET', `/api/channels/${name}/health`), name).value;
  if (!right && !isOwner) {
    return (
      <PlainScreen title={t.studioName}>
        <CardsLoading n={2} />
      </PlainScreen>
    );
  }
  if (right && !right.ok && right.status > 0 && right.status < 500) {
    return (
      <PlainScreen title={t.studioName}>
        <ChannelChoice {...props} />
        <Notes {...props} />
        <Refused status={right.status} />
      </PlainScreen>
    );
  }
  return (
    <SideBarScreen
      title={t.studioName}
      base={`/-/go-live/${name}`}
      sections={sectionsOf({
        user,
        channel: name,
        query,
        hasMoney,
        dashboard: <Dashboard name={name} />,
      })}
      chosen={page}
      subject={<ChannelChoice {...props} />}
      actions={<Actions {...props} />}
      notes={<Notes {...props} />}
    />
  );
}

export default function GoLive({ name, id, query }: Place) {
  useUser();
  const user = me.value;
  if (!user) {
    const waiting = hasMeFailed.value ? <OutageStudio name={name} /> : <CardsLoading n={2} />;
    return <PlainScreen title={t.studioName}>{waiting}</PlainScreen>;
  }
  const own = name || user.channels[0];
  // A link names the page in its query while the user has no channel.
  if (own)
    return (
      <Studio query={query} user={user} name={own} page={pageOf(id || (query.get('open') ?? ''))} />
    );
  return (
    <PlainScreen title={t.studioName}>
      {user.role === 'operator' && <FirstStepsNote />}
      <Start />
    </PlainScreen>
  );
}
