// Links to a channel or broadcast, and the code that shows it on another page.
import { useState } from 'preact/hooks';
import { clock } from '../app/format';
import { siteName } from '../brand/brand';
import { frameCode, frameUrl } from '../embed/code';
import { forTv } from '../net/profile';
import { withTicket } from '../net/tickets';
import { t } from '../text';
import { Dialog } from './dialog';
import { CopyField, Switch } from './field';
import { Icon } from './icon';

interface Props {
  path: string;
  /** The path of its frame. */
  embed: string;
  title: string;
  /** The master playlist. */
  playlist?: string;
  /** Of a recording's player, in seconds. */
  position?: () => number;
}

/** Phones have a list of programs to share with. */
const hasShareList = () => 'share' in navigator && matchMedia('(pointer: coarse)').matches;

/** False: the list could not be shown. */
function shareWith(title: string, url: string): Promise<boolean> {
  return navigator.share({ title, url }).then(
    () => true,
    (e: Error) => e.name === 'AbortError',
  );
}

function Links({ path, embed, title, playlist, position }: Props) {
  const [at] = useState(Math.floor(position?.() ?? 0));
  const [hasTime, setHasTime] = useState(false);
  const isPublic = playlist !== undefined && withTicket(playlist) === playlist; // else the owner makes a guest link
  const link = (to: string) => new URL(hasTime ? `${to}?t=${at}` : to, location.origin).href;
  const frame = frameUrl(embed, location.origin, { start: hasTime ? at : undefined });
  return (
    <>
      <CopyField label={t.link} value={link(path)} />
      {position && (
        <Switch isOn={hasTime} change={setHasTime}>
          {t.startAt(clock(at))}
        </Switch>
      )}
      <CopyField label={t.embedCode} value={frameCode(frame, title || siteName())} />
      {isPublic && <CopyField label={t.otherPlayers} value={forTv(playlist)} />}
      {hasShareList() && (
        <button type="button" class="btn main" onClick={() => void shareWith(title, link(path))}>
          <Icon name="share" />
          {t.share}
        </button>
      )}
    </>
  );
}

export function ShareButton(props: Props) {
  const [isOpen, open] = useState(false);
  const share = async () => {
    const isDone =
      !props.position &&
      hasShareList() &&
      (await shareWith(props.title, new URL(props.path, location.origin).href));
    open(!isDone);
  };
  return (
    <>
      <button
        type="button"
        class="ib"
        aria-label={t.share}
        title={t.share}
        onClick={() => void share()}
      >
        <Icon name="share" />
      </button>
      {isOpen && (
        <Dialog title={t.share} close={() => open(false)}>
          <Links {...props} />
        </Dialog>
      )}
    </>
  );
}
