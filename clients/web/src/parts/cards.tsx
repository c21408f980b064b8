// Live channels and past broadcasts as cards. The whole card is the link.
import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { ago, clock, dateOf, hue, languageName, number, since } from '../app/format';
import type { Broadcast, Clip, News, Stream } from '../net/api';
import { t } from '../text';
import { Name } from './name';
import { Pebble } from './pebble';
import { SiteImage } from './site_image';

const THUMBNAIL_MS = 15_000;

/** A picture that may be missing. The colour behind it is the channel's. */
export function Picture({ url, isLive = false, children }: { url: string | null | undefined; isLive?: boolean; children?: ComponentChildren }) {
  const [isMissing, miss] = useState(false);
  const [turn, next] = useState(0);
  useEffect(() => {
    if (!isLive) return undefined;
    const timer = setInterval(() => {
      if (document.hidden) return;
      next((n) => n + 1);
      miss(false); // the node may have been down
    }, THUMBNAIL_MS);
    return () => clearInterval(timer);
  }, [isLive]);
  return (
    <div class="pic">
      {url && !isMissing && (
        <SiteImage path={url + (turn > 0 ? `?t=${turn}` : '')} width="640" height="360" loading="lazy" onMissing={() => miss(true)} />
      )}
      {children}
    </div>
  );
}

export function StreamCard({ stream: s }: { stream: Partial<Stream> & News & { thumbnail: string | null } }) {
  const name = s.display_name || s.channel;
  const about = [s.category, s.language ? languageName(s.language) : '', since(s.started_ms)].filter((x) => x !== '');
  return (
    <article class="card wavy" style={{ '--hue': hue(s.channel) }}>
      <Picture url={s.thumbnail} isLive>
        <span class="live"><span class="sr">{s.rerun ? t.rerunWatching : t.liveWatching} </span>{number(s.viewers ?? 0)}</span>
        {s.rerun && <span class="mark">{t.rerun}</span>}
      </Picture>
      <div class="text">
        <Pebble user={s.owner ?? s.channel} text={name} size="s" />
        <div class="grow">
          <h3 class="two" dir="auto"><a href={`/${s.channel}`}>{s.title || name}</a></h3>
          <p class="one" dir="auto">{s.shown_name ? <Name account={name} shown={s.shown_name} /> : name}</p>
          <p class="muted small one">{about.map((x, i) => <>{i > 0 && ' · '}<bdi>{x}</bdi></>)}</p>
        </div>
      </div>
    </article>
  );
}

export function BroadcastCard({ channel, broadcast: b, by }: { channel: string; broadcast: Pick<Broadcast, 'broadcast' | 'title' | 'started_ms' | 'duration_ms' |
  'thumbnail' | 'draft' | 'date_ms'> & { views?: number }; by?: ComponentChildren }) {
  return (
    <article class="card" style={{ '--hue': hue(channel) }}>
      <Picture url={b.thumbnail}><span class="mark">{clock(b.duration_ms / 1000)}</span></Picture>
      <div class="text">
        <div class="grow">
          <h3 class="two" dir="auto"><a href={`/${channel}/vod/${b.broadcast}`}>{b.title || channel}</a></h3>
          {by && <p class="one" dir="auto">{by}</p>}
          <p class="muted small">{b.draft ? t.uploadDraft : dateOf(b, ago)}{b.views ? ` · ${t.watched(b.views)}` : ''}</p>
        </div>
      </div>
    </article>
  );
}

export function ClipCard({ channel, clip: c, by }: { channel: string; clip: Clip; by?: ComponentChildren }) {
  return (
    <article class="card" style={{ '--hue': hue(channel) }}>
      <Picture url={c.thumbnail}><span class="mark">{clock(c.duration_ms / 1000)}</span></Picture>
      <div class="text">
        <div class="grow">
          <h3 class="two" dir="auto"><a href={c.page}>{c.title || t.clip}</a></h3>
          {by && <p class="one" dir="auto">{by}</p>}
          <p class="muted small">{t.clippedBy(c.by || channel)} · {ago(c.created_ms)}</p>
        </div>
      </div>
    </article>
  );
}

/** Shapes where the cards will be. */
export function CardsLoading({ n = 8 }: { n?: number }) {
  return (
    <div class="cards" role="status" aria-busy="true" aria-label={t.loading}>
      {Array.from({ length: n }, (_, i) => (
        <article key={i} class="card">
          <div class="pic bed-pic" />
          <div class="text">
            <span class="peb s bed-pic" />
            <div class="grow stack"><span class="bed" /><span class="bed half" /><span class="bed half" /></div>
          </div>
        </article>
      ))}
    </div>
  );
}
