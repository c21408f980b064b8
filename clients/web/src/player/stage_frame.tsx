// The box of the player or of one of its states. Importing this file does not load the player.
import { createContext, type ComponentChildren } from 'preact';
import { useContext } from 'preact/hooks';
import { siteCover } from '../brand/brand';
import { Icon } from '../parts/icon';
import { SiteImage } from '../parts/site_image';
import { t } from '../text';
import { isFull, toggleFull, useKeepsFull } from './full_screen';

/** What a screen shows over its picture, whatever the state: the countdown of a raid. */
export const OverStage = createContext<ComponentChildren>(null);

interface FrameProps {
  class?: string;
  /** The player has a button of its own for leaving full screen. */
  hasPlayer?: boolean;
  children: ComponentChildren;
}

export function StageFrame({ class: more = '', hasPlayer = false, children }: FrameProps) {
  const over = useContext(OverStage);
  useKeepsFull();
  return (
    <div class={`stage ${more}`}>
      {children}
      {over}
      {!hasPlayer && isFull.value && (
        <button type="button" class="btn leave-full" onClick={toggleFull}>
          <Icon name="unfull" />
          {t.leaveFull}
        </button>
      )}
    </div>
  );
}

/** What stands in the player's place while nothing plays. */
export function StageMessage({
  title,
  text,
  picture,
  isBusy = false,
  isTall = isBusy,
  children,
}: {
  children?: ComponentChildren;
  title: string;
  text?: string;
  picture?: string;
  isBusy?: boolean;
  isTall?: boolean;
}) {
  return (
    <StageFrame class={isTall ? '' : 'low'}>
      <div class={picture ? 'player still own' : 'player still'} role="status">
        <SiteImage path={picture ?? siteCover()} />
        <div class="over">
          {isBusy ? <span class="live flow">{title}</span> : <h2 class="big">{title}</h2>}
          {text && <p>{text}</p>}
          {children}
        </div>
      </div>
    </StageFrame>
  );
}
