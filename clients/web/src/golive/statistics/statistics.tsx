// How the channel did: its totals, then charts and a table of each broadcast or month.
import { day, monthName, shortDay, shortMonth } from '../../app/format';
import { useKept } from '../../app/visit';
import { CardsLoading } from '../../parts/cards_loading';
import { BarChart } from '../../parts/chart';
import { Icon } from '../../parts/icon';
import { List } from '../../parts/list';
import { useList } from '../../parts/use_list';
import { t } from '../../text';
import { duration } from './duration';
import { figuresOf } from './figures';
import { download } from './file';
import { pathOf, type Kind, type Period } from './periods';
import { playbackColumns, type Column } from './playback';
import { Totals } from './totals';

const PAGE = 24;
const KINDS: Kind[] = ['broadcasts', 'months'];

function Charts({ periods }: { periods: Period[] }) {
  const inOrder = [...periods].reverse();
  const names = inOrder.map((p) => ('month' in p ? shortMonth(p.month) : shortDay(p.started_ms)));
  return (
    <div class="cols">
      {figuresOf(periods).map(({ name, unit, value }) => (
        <div key={name} class="box">
          <h2>{unit ? `${name} (${unit})` : name}</h2>
          <BarChart label={name} names={names} values={inOrder.map(value)} />
        </div>
      ))}
    </div>
  );
}

function PeriodName({ channel, period }: { channel: string; period: Period }) {
  if ('month' in period) return <>{monthName(period.month)}</>;
  return (
    <>
      {period.deleted ? (
        t.deletedRecording
      ) : (
        <a class="plain" href={`/${channel}/vod/${period.broadcast}`}>
          <bdi>{period.title || channel}</bdi>
        </a>
      )}
      <br />
      <span class="muted small">{day(period.started_ms)}</span>
    </>
  );
}

interface TableProps {
  channel: string;
  kind: Kind;
  periods: Period[];
  label: string;
  columns: Column[];
}

function Table({ channel, kind, periods, label, columns }: TableProps) {
  return (
    <div class="table periods" role="group" tabIndex={0} aria-label={label}>
      <table>
        <thead>
          <tr>
            <th>{kind === 'months' ? t.month : t.title}</th>
            {columns.map(({ name }) => (
              <th key={name} class="r">
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {periods.map((period) => (
            <tr key={'month' in period ? period.month : period.broadcast}>
              <th scope="row">
                <PeriodName channel={channel} period={period} />
              </th>
              {columns.map(({ name, text }) => (
                <td key={name} class="r">
                  {text(period)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function Periods({ channel, kind, periods }: { channel: string; kind: Kind; periods: Period[] }) {
  const length = { name: t.duration, text: (period: Period) => duration(period.live_ms) };
  const reported = periods.filter((period) => period.playback.viewing_ms > 0);
  return (
    <>
      <Charts periods={periods} />
      {reported.length > 0 && (
        <div class="box stack">
          <h2>{t.audiencePlayback}</h2>
          <Table
            channel={channel}
            kind={kind}
            periods={reported}
            label={t.audiencePlayback}
            columns={playbackColumns()}
          />
          <p class="muted small">{t.audiencePlaybackHint}</p>
        </div>
      )}
      <div class="box stack">
        <Table
          channel={channel}
          kind={kind}
          periods={periods}
          label={t.statistics}
          columns={[length, ...figuresOf(periods)]}
        />
        <p class="muted small">{t.statisticsHints[kind]}</p>
        <p class="muted small">{t.newFollowersHint}</p>
      </div>
    </>
  );
}

export function Statistics({ channel }: { channel: string }) {
  const [kind, choose] = useKept<Kind>('statistics', 'broadcasts');
  const list = useList<Period>(pathOf(channel, kind), kind, { size: PAGE });
  return (
    <div class="stack wide-gap">
      <Totals channel={channel} />
      <div class="row wrap">
        {KINDS.map((k) => (
          <button
            key={k}
            type="button"
            class="chip"
            aria-pressed={k === kind}
            onClick={() => choose(k)}
          >
            {t.statisticsKinds[k]}
          </button>
        ))}
        <span class="grow" />
        <button type="button" class="btn" onClick={() => void download(channel, kind)}>
          <Icon name="dl" />
          {t.downloadCsv}
        </button>
      </div>
      <List list={list} empty={t.noStatisticsText} loading={<CardsLoading n={2} />}>
        {(periods) => <Periods channel={channel} kind={kind} periods={periods} />}
      </List>
    </div>
  );
}
