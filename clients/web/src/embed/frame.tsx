// What all frames have: a bar with the link to the site, and the states before a video plays.
import type { ComponentChildren } from 'preact';
import { siteName } from '../brand/brand';
import type { Channel } from '../net/api';
import { Picture } from '../parts/cards';
import { ChannelAvatar, channelLabel, type ChannelFacts } from '../parts/channel_identity';
import { Icon } from '../parts/icon';
import { StageFrame } from '../player/stage_frame';
import '../style/embed.css';
import { t } from '../text';
import { leaveVideo, playLinked } from './moves';
import { isStarted } from './start';

/** What each kind of frame is given. */
export interface Framed {
  name: string;
  /** undefined until it is loaded. Video does not wait for it. */
  channel: Channel | undefined;
  query: URLSearchParams;
}

interface FrameProps {
  /** '': there is no such channel. */
  name: string;
  channel: ChannelFacts | undefined;
  /** The page of the site that shows the same. */
  page: string;
  /** The bar then lies over the picture, and fades with the controls. Else it has its own row. */
  isPlaying?: boolean;
  /** Buttons for the bar. */
  tools?: ComponentChildren;
  /** The content has the page's first heading. */
  hasHeading?: boolean;
  children: ComponentChildren;
}

export function Frame({ name, channel, page, isPlaying, tools, hasHeading, children }: FrameProps) {
  const label = name ? t.onWeir(channelLabel(name, channel), siteName()) : siteName();
  return (
    <main id="main" class={isPlaying ? 'embed playing' : 'embed'}>
      {!hasHeading && <h1 class="sr">{label}</h1>}
      <div class="frame-bar">
        <a class="btn from" href={page} target="_blank" rel="noopener">
          {name && <ChannelAvatar name={name} of={channel} size="s" />}
          <span class="one">{label}</span>
        </a>
        {tools}
      </div>
      {children}
    </main>
  );
}

export function LeaveButton({ label }: { label: string }) {
  return (
    <button type="button" class="btn" onClick={leaveVideo}>
      <span class="one">{label}</span>
    </button>
  );
}

/** Content that may be higher than the frame. */
export function Scrolled({ children }: { children: ComponentChildren }) {
  return (
    <div class="frame-page" onClick={playLinked}>
      {children}
    </div>
  );
}

interface PosterProps {
  picture: string | null;
  title: string;
  isLive?: boolean;
  /** Below the title, such as the length. */
  note?: ComponentChildren;
}

/** Nothing of the video is loaded before the click. */
export function Poster({ picture, title, isLive, note }: PosterProps) {
  return (
    <StageFrame class="poster">
      <Picture url={picture} />
      <div class="over">
        {title && (
          <h2 class="two" dir="auto">
            {title}
          </h2>
        )}
        <p class={isLive ? 'live flow' : 'small num'}>{note}</p>
        <button type="button" class="btn main" onClick={() => (isStarted.value = true)}>
          <Icon name="play" />
          {t.play}
        </button>
      </div>
    </StageFrame>
  );
}
