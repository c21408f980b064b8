// The streams that lead the home screen. Their layout follows their number, so that a few of them
// still fill the row.
import { StreamCard } from '../parts/cards';
import { Icon } from '../parts/icon';
import { t } from '../text';
import { StreamCards } from './live';
import type { Live } from './use_streams';

/** The large stream and those beside it, when there are enough. */
export const FEATURED = 4;
const SHORTEST_ROW = 3;

/** Leaves either no stream for the row below, or enough for a row. */
function countFeatured(all: number): number {
  return all <= FEATURED + 1 ? all : Math.min(FEATURED, all - SHORTEST_ROW);
}

const cardOf = (stream: Live) => <StreamCard key={stream.channel} stream={stream} />;

function Featured({ streams }: { streams: Live[] }) {
  const [first, ...others] = streams;
  if (!first) return null;
  if (others.length === 0) {
    return (
      <div class="hero alone">
        <StreamCard key={first.channel} stream={first}>
          {/* The whole card is the link. */}
          <span class="btn main" aria-hidden="true">
            <Icon name="play" />
            {t.homeWatchNow}
          </span>
        </StreamCard>
      </div>
    );
  }
  if (others.length === 1) return <div class="hero pair">{streams.map(cardOf)}</div>;
  return (
    <div class="hero">
      {cardOf(first)}
      <div class="up-next">{others.map(cardOf)}</div>
    </div>
  );
}

export function LeadingStreams({ streams }: { streams: Live[] }) {
  const count = countFeatured(streams.length);
  return (
    <div class="stack leading">
      <Featured streams={streams.slice(0, count)} />
      {streams.length > count && <StreamCards streams={streams.slice(count)} />}
    </div>
  );
}
