// The one confirmation that gives drafts their old audiences, and creates the collections.
import { number } from '../../app/format';
import { useLoaded } from '../../app/hooks';
import { me } from '../../app/session';
import { ask, type AudienceSettings } from '../../net/api';
import { SlicedRows } from '../../parts/sliced_rows';
import { t } from '../../text';
import { Note } from '../parts';
import { audienceOf, AUDIENCES, isPublishable } from '../run/audiences';
import type { Offer } from '../run/collections';
import { hasArrived, type Item } from '../run/item';
import type { Run } from '../run/run';
import type { Session } from '../session';

/** A video's own audience replaces the channel's. */
function ChannelNote({ channel }: { channel: string }) {
  const path = `/api/channels/${channel}/audience`;
  const { value } = useLoaded(() => ask<AudienceSettings>('GET', path), path);
  if (!value?.ok || value.value.audience === 'public') return null;
  return <Note isWarning>{t.importChannelAudience(t.audiences[value.value.audience]!)}</Note>;
}

function Audiences({ drafts }: { drafts: Item[] }) {
  const countOf = (name: string) => drafts.filter(({ video }) => audienceOf(video) === name).length;
  return (
    <ul class="list">
      {AUDIENCES.filter(countOf).map((name) => (
        <li key={name}>
          <span class="grow">{t.audiences[name]}</span>
          <strong class="num">{number(countOf(name))}</strong>
        </li>
      ))}
    </ul>
  );
}

function Offers({ offers, tick }: { offers: Offer[]; tick: (offer: Offer) => void }) {
  const chosen = offers.filter((offer) => offer.isChosen).length;
  const hasHidden = offers.some(({ playlist }) => playlist.privacy !== 'public');
  return (
    <details open={hasHidden}>
      <summary>{t.importCollections(chosen, offers.length)}</summary>
      <SlicedRows name="playlists" items={offers}>
        {(offer) => (
          <li key={offer.playlist.source}>
            <label class="row grow">
              <input type="checkbox" checked={offer.isChosen} onChange={() => tick(offer)} />
              <span class="grow">
                <bdi>{offer.playlist.title}</bdi>
                <span class="muted small">
                  {` · ${t.videoCount(offer.items.length)}`}
                  {offer.playlist.privacy !== 'public' && ` · ${t.importHiddenPlaylist}`}
                </span>
              </span>
            </label>
          </li>
        )}
      </SlicedRows>
    </details>
  );
}

export function Publishing({ session, run }: { session: Session; run: Run; turn: number }) {
  const isOwner = me.value?.channels.includes(session.channel) === true;
  const drafts = run.items.filter(isPublishable);
  const publishes = isOwner && drafts.length > 0;
  const staying =
    run.items.filter((item) => hasArrived(item) && item.isDraft).length - drafts.length;
  const offers = run.offers();
  const tick = ({ playlist, isChosen }: Offer) => {
    run.ticks.set(playlist.source, !isChosen);
    session.draw();
  };
  return (
    <>
      {publishes && <Audiences drafts={drafts} />}
      {publishes && <ChannelNote channel={session.channel} />}
      {!isOwner && drafts.length > 0 && <Note>{t.importOwnerPublishes}</Note>}
      {staying > 0 && <Note>{t.importStayDrafts(staying)}</Note>}
      {offers.length > 0 && <Offers offers={offers} tick={tick} />}
      {(publishes || offers.some((offer) => offer.isChosen)) && (
        <p>
          <button
            type="button"
            class="btn main"
            onClick={() => session.perform(run.publish(publishes))}
          >
            {publishes ? t.publishDrafts(drafts.length) : t.importCreateCollections}
          </button>
        </p>
      )}
    </>
  );
}
