// The viewers of the newest broadcast, by time.
import { useLoaded } from '../../app/hooks';
import { ask, listFor, type BroadcastList, type Stream, type Viewers } from '../../net/api';
import { later } from '../../parts/later';
import { t } from '../../text';

const Chart = later(
  async () => (await import('../../parts/chart')).Chart,
  () => <div class="chart-bed" aria-busy="true" />,
);

const REFRESH_MS = 30_000;

async function load(name: string) {
  const list = await listFor<BroadcastList>(`/api/channels/${name}/broadcasts?limit=1`);
  return list?.broadcasts.length ? ask<Viewers>('GET', `/api/channels/${name}/viewers`) : null;
}

/** undefined: they make no line yet. */
export function useViewers(name: string, live: Stream | undefined): Viewers | undefined {
  const key = `${name} ${live?.broadcast ?? ''}`;
  const answer = useLoaded(() => load(name), key, live ? REFRESH_MS : 0).value;
  return answer?.ok && answer.value.viewers.length > 1 ? answer.value : undefined;
}

export function ViewersChart({ viewers }: { viewers: Viewers | undefined }) {
  return (
    <div class="box">
      <h2>{t.viewers}</h2>
      {!viewers && <p class="muted">{t.nothingYet}</p>}
      {viewers && (
        <Chart
          label={t.viewersMost(viewers.peak_viewers)}
          startMs={viewers.started_ms}
          stepMs={viewers.step_ms}
          values={viewers.viewers}
        />
      )}
    </div>
  );
}
