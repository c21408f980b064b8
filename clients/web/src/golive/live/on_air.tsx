// The figures of a running broadcast, with the buttons that must not need a search.
import { clock, number } from '../../app/format';
import { toast } from '../../app/toast';
import { ask, type Channel, type Stream } from '../../net/api';
import { siteTime } from '../../net/clock';
import { explain } from '../../parts/problem';
import { CutButton } from '../../recording/cut';
import { t } from '../../text';

interface Props {
  live: Stream;
  known: Channel | undefined;
  /** The browser's studio has a button of its own. */
  hasEnd: boolean;
}

export function OnAir({ live, known, hasEnd }: Props) {
  const { title, category } = known ?? live;
  const end = async () => {
    if (!confirm(t.endSure)) return;
    const answer = await ask('POST', `/api/channels/${live.channel}/end`);
    toast(answer.ok ? t.ended : explain(answer));
  };
  return (
    <div class="box row wrap show-figures">
      <span class="live flow">{live.rerun ? t.rerun : t.youAreLive}</span>
      <div>
        <span class="big">{number(live.viewers ?? 0)}</span>{' '}
        <span class="muted">{t.watchingNow}</span>
      </div>
      <div class="big">{clock((siteTime() - live.started_ms) / 1000)}</div>
      <div class="grow show-title">
        <p class="one" dir="auto" title={title}>
          {title}
        </p>
        <p class="muted small one" dir="auto">
          {category}
        </p>
      </div>
      <div class="show-cut">
        <CutButton channel={live.channel} broadcast={live.broadcast} />
      </div>
      {hasEnd && (
        <button type="button" class="btn line danger" onClick={() => void end()}>
          {t.endBroadcast}
        </button>
      )}
    </div>
  );
}
