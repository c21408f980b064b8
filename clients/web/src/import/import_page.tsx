// The studio's page that imports the export of another site.
//
//     choose -> opening -> review -> sending -> result <-> publishing, deleting
import { useEffect, useRef } from 'preact/hooks';
import { me } from '../app/session';
import { t } from '../text';
import { Choose, Opening } from './choose';
import { Progress } from './result/progress';
import { Result } from './result/result';
import { Review } from './review/review';
import { sessionOf, type Session } from './session';
import '../style/own_videos.css';
import '../style/import.css';

const VIEWS = {
  choose: Choose,
  opening: Opening,
  review: Review,
  sending: Progress,
  publishing: Progress,
  deleting: Progress,
  result: Result,
};

function stepOf({ run, opening, reading }: Session): keyof typeof VIEWS {
  if (run.value) return run.value.task ?? 'result';
  if (opening.value !== undefined) return 'opening';
  return reading.value ? 'review' : 'choose';
}

export function ImportPage({ channel }: { channel: string }) {
  const session = sessionOf(me.value?.user ?? '', channel);
  const turn = session.turn.value;
  const step = stepOf(session);
  const View = VIEWS[step];
  const heading = useRef<HTMLHeadingElement>(null);
  const shownStep = useRef(step);
  useEffect(() => {
    // The pressed button is gone. A user who has moved on to something else stays there.
    const isFocusLost = document.activeElement === document.body;
    if (step !== shownStep.current && isFocusLost) heading.current!.focus();
    shownStep.current = step;
  }, [step]);
  return (
    <section class="box stack import" data-step={step}>
      <h2 ref={heading} tabIndex={-1} aria-live="polite">
        {t.importSteps[step]}
      </h2>
      <View session={session} turn={turn} />
    </section>
  );
}
