// Announces, over the picture, that the viewer is about to be taken to another screen.
import { useEffect, useRef, useState } from 'preact/hooks';
import { go } from '../app/router';
import { t } from '../text';
import { isTv } from '../tv/mode';

const TICK_MS = 250;
/** So long a viewer must have been able to refuse. */
const WARNED_MS = 3000;

interface Props {
  /** Tells this countdown from earlier ones. */
  id: string;
  to: string;
  /** The link opens a new tab. */
  opensTab?: boolean;
  /** What is happening. Screen readers hear it once. */
  text: string;
  /** The name of the link that leads there at once. */
  goText: string;
  secondsLeft(): number;
  /** False: this viewer stays, and only gets the link. */
  mayMove(): boolean;
  /** Also moves a viewer who only listens, in a hidden tab. */
  movesUnseen?: boolean;
  stay(): void;
  /** Runs before the viewer is moved. */
  leaving?(): void;
}

/** A dialog or a half-written message would be lost. */
function isBusy(): boolean {
  const field = document.activeElement;
  const isField = field instanceof HTMLTextAreaElement || field instanceof HTMLInputElement;
  const isWriting = isField && field.type !== 'range' && field.value !== '';
  return isWriting || document.querySelector('dialog[open]') !== null;
}

function isInSight(element: HTMLElement): boolean {
  const { top, bottom, height } = element.getBoundingClientRect();
  return !document.hidden && height > 0 && top >= 0 && bottom <= innerHeight;
}

/** A stage draws its notice anew when its stream ends, which often happens during a raid. */
const warned = { key: '', ms: 0 };

export function Onward(props: Props) {
  const { to, text, goText, stay, leaving } = props;
  const element = useRef<HTMLDivElement>(null);
  const latest = useRef(props);
  latest.current = props;
  const [seconds, showSeconds] = useState(props.mayMove() ? props.secondsLeft() : 0);
  const [isHeard, announce] = useState(false); // a live region must exist before its text
  useEffect(() => {
    if (warned.key !== props.id) Object.assign(warned, { key: props.id, ms: 0 });
    const timer = setInterval(() => {
      const { secondsLeft, mayMove, movesUnseen } = latest.current;
      const left = secondsLeft();
      if (isInSight(element.current!)) warned.ms += TICK_MS;
      showSeconds(mayMove() ? left : 0);
      if (left > 0) return;
      clearInterval(timer);
      const isWarned = warned.ms >= WARNED_MS || (movesUnseen && document.hidden);
      warned.ms = 0;
      if (!isWarned || !mayMove() || isBusy()) return;
      leaving?.();
      go(to);
    }, TICK_MS);
    announce(true);
    if (isTv.peek()) element.current!.querySelector('button')!.focus();
    return () => clearInterval(timer);
  }, []);
  return (
    <div class="onward" ref={element}>
      <p role="alert">{isHeard && <bdi>{text}</bdi>}</p>
      {seconds > 0 && (
        <strong class="num" role="timer">
          {t.onwardIn(Math.ceil(seconds))}
        </strong>
      )}
      <a
        class="btn main"
        href={to}
        target={props.opensTab ? '_blank' : undefined}
        onClick={leaving}
      >
        {goText}
      </a>
      <button type="button" class="btn" onClick={stay}>
        {t.stay}
      </button>
    </div>
  );
}
