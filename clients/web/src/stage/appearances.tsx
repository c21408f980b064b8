// Shows a recording's editors who was on air in it, and when.
import { clock } from '../app/format';
import type { Appearance } from '../net/api';
import { Rows } from '../parts/list';
import { useList } from '../parts/use_list';
import type { Timeline } from '../player/timeline';
import { CutButton } from '../recording/cut';
import { t } from '../text';
import { stagePath } from './requests';
import './speakers.css';

interface Part {
  name: string;
  user: string | null;
  /** In whole seconds, rounded outwards so that a cut leaves nothing. */
  from: number;
  to: number;
}

function partsIn(broadcast: string, { name, user, parts }: Appearance): Part[] {
  return parts
    .filter((part) => part.broadcast === broadcast)
    .map((part) => ({
      name,
      user,
      from: Math.floor(part.from_ms / 1000),
      to: Math.ceil(part.to_ms / 1000),
    }));
}

function Row({ part, timeline }: { part: Part; timeline: Timeline }) {
  const { name, user, from, to } = part;
  const { channel, broadcast } = timeline;
  const range = `${clock(from)}–${clock(to)}`;
  return (
    <li class="wrap">
      <p class="grow">
        <strong>
          <bdi>{name}</bdi>
        </strong>{' '}
        <bdi class="muted">{user === null ? t.stageNoAccount : `@${user}`}</bdi>
        <br />
        <bdi class="num" dir="ltr">
          {range}
        </bdi>
      </p>
      <CutButton
        channel={channel}
        broadcast={broadcast}
        timeline={timeline}
        proposed={{ from, to, label: `${t.cutRange}: ${name}, ${range}` }}
      />
    </li>
  );
}

export function Appearances({ timeline }: { timeline: Timeline }) {
  const { channel, broadcast } = timeline;
  const path = `${stagePath(channel)}/appearances?broadcast=${broadcast}`;
  const list = useList<Appearance>(path, 'appearances');
  const items = list.items?.flatMap((appearance) => partsIn(broadcast, appearance));
  if (!items?.length) return null;
  const { hasMore, isLoading, problem, more, retry } = list;
  return (
    <section class="box stack appearances" aria-label={t.stageAppearances}>
      <h2>{t.stageAppearances}</h2>
      <Rows list={{ items, hasMore, isLoading, problem, more, retry }} empty={null}>
        {(part, index) => <Row key={index} part={part} timeline={timeline} />}
      </Rows>
    </section>
  );
}
