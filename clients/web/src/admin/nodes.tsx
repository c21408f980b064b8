// The state of each node.
import { useLoaded } from '../app/hooks';
import { number, since } from '../app/format';
import { ask, type NodeList, type NodeState } from '../net/api';
import { Icon } from '../parts/icon';
import { PlaybackFigures } from '../parts/playback';
import { Problem } from '../parts/problem';
import { t } from '../text';
import { Backups } from './backups';
import { UpgradeNote } from './upgrade';

const REFRESH_MS = 5000;
const DAY_S = 86_400;

export function Bar({ label, part }: { label: string; part: number }) {
  const percent = `${Math.round(part * 100)} %`;
  return (
    <div class="stack tight">
      <span class="row small">
        <span class="grow">{label}</span>
        <span class="num">{percent}</span>
      </span>
      <div class="bar" style={{ '--v': percent.replace(' ', '') }}>
        <i />
      </div>
    </div>
  );
}

function diskLabel(n: NodeState): string {
  const left = n.full_in_s ?? Infinity;
  if (left < DAY_S) return t.diskFullIn(since(0, left * 1000));
  return n.full_in_days != null ? t.diskFull(Math.round(n.full_in_days)) : t.disk;
}

function Card({ node: n }: { node: NodeState }) {
  const used = n.disk_bytes ? 1 - (n.disk_free_bytes ?? 0) / n.disk_bytes : 0;
  const hasFigures = n.up && (n.home_of === undefined || Boolean(n.version));
  const others = (n.problems ?? []).filter(({ text }) => text !== n.problem);
  const stateWhenUp = n.problem ? ['warm', t.problem] : ['good', t.works];
  const state = n.up ? stateWhenUp : ['bad', t.down];
  return (
    <article class="box stack">
      <div class="row">
        <Icon name="server" class={state[0]} />
        <h2 class="grow">{n.name}</h2>
        <strong class={state[0]}>{state[1]}</strong>
      </div>
      {n.problem && <p class={state[0]}>{n.problem}</p>}
      {others.map(({ text }) => (
        <p key={text} class={state[0]}>
          {text}
        </p>
      ))}
      {n.home_of !== undefined && (
        <p class="muted">
          {t.homeOf(n.home_of)} {n.zone && t.zone(n.zone)}
        </p>
      )}
      {hasFigures && <p class="muted">{t.nodeText(n.streams ?? 0, n.viewers ?? 0)}</p>}
      {hasFigures && <Bar label={t.load} part={n.load ?? 0} />}
      {hasFigures && <Bar label={diskLabel(n)} part={used} />}
      {n.version && <p class="muted small">{n.version}</p>}
    </article>
  );
}

export function useNodes() {
  return useLoaded(() => ask<NodeList>('GET', '/api/admin/nodes'), 'nodes', REFRESH_MS).value;
}

export function ClusterNotes({ list: { nodes, upgrade } }: { list: NodeList }) {
  const sum = (what: 'streams' | 'viewers') => nodes.reduce((n, x) => n + (x[what] ?? 0), 0);
  const isWell = nodes.every((n) => n.up && !n.problem);
  return (
    <>
      <p class={isWell ? 'note' : 'note warn'} role="status">
        <Icon name={isWell ? 'check' : 'warn'} />
        <span>
          <strong>{isWell ? t.allWell : t.notWell}</strong>{' '}
          {t.clusterText(number(sum('streams')), number(sum('viewers')))}
        </span>
      </p>
      <UpgradeNote upgrade={upgrade} />
    </>
  );
}

export function Nodes() {
  const answer = useNodes();
  if (!answer) return <p class="muted">{t.loading}</p>;
  if (!answer.ok) return <Problem why={answer} />;
  return (
    <div class="stack wide-gap">
      <ClusterNotes list={answer.value} />
      <div class="cols">
        {answer.value.nodes.map((n) => (
          <Card key={n.name} node={n} />
        ))}
      </div>
      <PlaybackFigures />
      <Backups />
    </div>
  );
}
