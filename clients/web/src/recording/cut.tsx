// Cuts the last seconds of a live broadcast, or a range of any.
import { useState } from 'preact/hooks';
import { clock, span } from '../app/format';
import { toast } from '../app/toast';
import { Dialog } from '../parts/dialog';
import { Field } from '../parts/field';
import { Form, type Values } from '../parts/form';
import { Icon } from '../parts/icon';
import type { Timeline } from '../player/timeline';
import { t } from '../text';
import { secondsOf } from '../text/forms';

const CHOICES_S = [10, 30, 60, 300];
const USUAL_S = 30;
const NEAR_LIVE_MS = 20_000;

function rangeOf({ from, to }: Values, timeline: Timeline) {
  const range = { from_ms: secondsOf(String(from)) * 1000, to_ms: secondsOf(String(to)) * 1000 };
  const overview = timeline.overview.peek();
  // Nodes of 0.5 refuse `exact`, so it is sent only where a node might continue the range.
  const isNearLive = overview?.live && range.to_ms >= overview.duration_ms - NEAR_LIVE_MS;
  return isNearLive ? { ...range, exact: true } : range;
}

interface Props {
  channel: string;
  broadcast: string;
  /** With it, the dialog asks for a range that starts where the player is. */
  timeline?: Timeline;
  /** The dialog proposes this range instead, in seconds. `label` is the button's full name. */
  proposed?: { from: number; to: number; label: string };
}

export function CutButton({ channel, broadcast, timeline, proposed }: Props) {
  const [opened, open] = useState<{ ms: number; at: number }>();
  const [seconds, choose] = useState(USUAL_S);
  // The last seconds count from the first click, so time spent in the dialog leaves nothing behind.
  const prepare = (values: Values) =>
    timeline
      ? { broadcast, ...rangeOf(values, timeline) }
      : { broadcast, seconds: seconds + Math.ceil((Date.now() - opened!.ms) / 1000) };
  const label = timeline ? t.cutRange : t.cutLast(span(seconds));
  const done = (cut: object) => {
    open(undefined);
    toast('untraced_reruns' in cut ? t.checkOldReruns : t.cutDone);
    void timeline?.load();
  };
  return (
    <>
      <button
        type="button"
        class="btn line danger"
        aria-label={proposed?.label ?? label}
        onClick={() => open({ ms: Date.now(), at: timeline?.position.peek() ?? 0 })}
      >
        <Icon name="bin" />
        <span>{label}</span>
      </button>
      {opened && (
        <Dialog title={t.cutAsk} close={() => open(undefined)}>
          <Form
            path={`/api/channels/${channel}/cut`}
            button={t.cutNow}
            isDisposable
            prepare={prepare}
            malformed={t.badRange}
            done={done}
          >
            {timeline ? (
              <>
                <Field
                  label={t.from}
                  name="from"
                  defaultValue={clock(proposed?.from ?? opened.at)}
                  required
                />
                <Field
                  label={t.upTo}
                  name="to"
                  defaultValue={clock(proposed?.to ?? opened.at + CHOICES_S[0]!)}
                  required
                />
              </>
            ) : (
              <div class="row wrap">
                {CHOICES_S.map((s) => (
                  <button
                    type="button"
                    class="chip"
                    aria-pressed={s === seconds}
                    onClick={() => choose(s)}
                  >
                    {span(s)}
                  </button>
                ))}
              </div>
            )}
            <p>{t.cutText}</p>
            {timeline && <p>{t.reachesReruns}</p>}
          </Form>
        </Dialog>
      )}
    </>
  );
}
