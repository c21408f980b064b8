// Live channels and past broadcasts as cards. The whole card is the link.
import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { ago, clock, dateOf, dateOnly, hue, languageName, number, since } from '../app/format';
import { progressOf } from '../home/positions';
import type { Broadcast, Clip, News, Stream } from '../net/api';
import { t } from '../text';
import { tierName } from '../tiers/names';
import { videoLink } from '../videos/links';
import { ChannelAvatar, channelLabel, ChannelName } from './channel_identity';
import { Icon } from './icon';
import { SiteImage } from './site_image';

const THUMBNAIL_MS = 15_000;
const RECENT_MS = 7 * 86_400_000;

/** A picture that may be missing. The colour behind it is the channel's. */
export function Picture({
  url,
  isLive = false,
  children,
}: {
  url: string | null | undefined;
  isLive?: boolean;
  children?: ComponentChildren;
}) {
  const [missing, miss] = useState('');
  const [turn, next] = useState(0);
  useEffect(() => {
    if (!isLive) return undefined;
    const timer = setInterval(() => {
      if (document.hidden) return;
      next((n) => n + 1);
      miss(''); // the node may have been down
    }, THUMBNAIL_MS);
    return () => clearInterval(timer);
  }, [isLive]);
  return (
    <div class="pic">
      {url && url !== missing && (
        <SiteImage
          path={url + (turn > 0 ? `?t=${turn}` : '')}
          width="640"
          height="360"
          loading="lazy"
          onMissing={() => miss(url)}
        />
      )}
      {children}
    </div>
  );
}

export function StreamCard({
  stream: s,
  children,
}: {
  stream: Partial<Stream> & News & { thumbnail: string | null };
  /** Below the text. */
  children?: ComponentChildren;
}) {
  const name = channelLabel(s.channel, s);
  const about = [
    s.category,
    s.language ? languageName(s.language) : '',
    since(s.started_ms),
  ].filter((x) => x !== '');
  return (
    <article class="card wavy" style={{ '--hue': hue(s.channel) }}>
      <Picture url={s.thumbnail} isLive={!s.unlisted}>
        <span class="live">
          <span class="sr">{s.rerun ? t.rerunWatching : t.liveWatching} </span>
          {number(s.viewers ?? 0)}
        </span>
        {s.rerun && <span class="mark">{t.rerun}</span>}
      </Picture>
      <div class="text">
        <ChannelAvatar name={s.channel} of={s} size="s" />
        <div class="grow">
          <h3 class="two" dir="auto">
            <a href={`/${s.channel}`}>{s.title || name}</a>
          </h3>
          <p class="one" dir="auto">
            <ChannelName name={s.channel} of={s} />
          </p>
          <p class="muted small one">
            {about.map((x, i) => (
              <>
                {i > 0 && ' · '}
                <bdi>{x}</bdi>
              </>
            ))}
          </p>
          {children}
        </div>
      </div>
    </article>
  );
}

/** Names the tier that a paywall asks for. */
function Lock({ channel, tier = 1 }: { channel: string; tier?: number }) {
  return (
    <span class="mark corner">
      <Icon name="lock" />
      <bdi class="one">{tierName(channel, tier)}</bdi>
    </span>
  );
}

interface VideoProps {
  channel: string;
  broadcast: Partial<Broadcast> &
    Pick<Broadcast, 'broadcast' | 'title' | 'started_ms' | 'duration_ms' | 'thumbnail'>;
  by?: ComponentChildren;
  /** The card is one of this collection's. */
  place?: { collection: string; position: number };
  /** Below the text. */
  children?: ComponentChildren;
}

const recently = (ms: number) => (Date.now() - ms < RECENT_MS ? ago(ms) : dateOnly(ms));

export function BroadcastCard({ channel, broadcast: b, by, place, children }: VideoProps) {
  const percent = Math.ceil(100 * progressOf(channel, b.broadcast));
  return (
    <article class="card" style={{ '--hue': hue(channel) }}>
      <Picture url={b.thumbnail}>
        {b.locked ? (
          <Lock channel={channel} tier={b.tier} />
        ) : (
          place && <span class="mark corner">{number(place.position)}</span>
        )}
        <span class="mark">{clock(b.duration_ms / 1000)}</span>
        {percent > 0 && (
          <span
            class="bar watched"
            dir="ltr"
            role="progressbar"
            aria-label={t.watchedShare}
            aria-valuenow={percent}
          >
            <i style={{ '--v': `${percent}%` }} />
          </span>
        )}
      </Picture>
      <div class="text">
        <div class="grow">
          <h3 class="two" dir="auto">
            <a href={videoLink(channel, b.broadcast, place?.collection)}>{b.title || channel}</a>
          </h3>
          {by && (
            <p class="one" dir="auto">
              {by}
            </p>
          )}
          <p class="muted small">
            <bdi>{b.draft ? t.uploadDraft : dateOf(b, recently)}</bdi>
            {b.views ? (
              <>
                {' '}
                · <bdi>{t.viewCount(b.views)}</bdi>
              </>
            ) : (
              ''
            )}
          </p>
          {children}
        </div>
      </div>
    </article>
  );
}

export function ClipCard({
  channel,
  clip: c,
  by,
}: {
  channel: string;
  clip: Clip;
  by?: ComponentChildren;
}) {
  return (
    <article class="card" style={{ '--hue': hue(channel) }}>
      <Picture url={c.thumbnail}>
        {c.locked && <Lock channel={channel} tier={c.tier} />}
        <span class="mark">{clock(c.duration_ms / 1000)}</span>
      </Picture>
      <div class="text">
        <div class="grow">
          <h3 class="two" dir="auto">
            <a href={c.page}>{c.title || t.clip}</a>
          </h3>
          {by && (
            <p class="one" dir="auto">
              {by}
            </p>
          )}
          <p class="muted small">
            {t.clippedBy(c.by || channel)} · {ago(c.created_ms)}
          </p>
        </div>
      </div>
    </article>
  );
}
