// The one confirmation that gives drafts their old audiences, and creates the collections.
import { number } from '../../app/format';
import { useLoaded } from '../../app/hooks';
import { me } from '../../app/session';
import { ask, type AudienceSettings } from '../../net/api';
import { SlicedRows } from '../../parts/sliced_rows';
import { t } from '../../text';
import { Note, Unavailable } from '../parts';
import { audienceOf, AUDIENCES, isPublishable } from '../run/audiences';
import { isPending, type Offer } from '../run/collections';
import { doubtOf, DOUBTS, type Doubt } from '../run/doubts';
import { hasArrived, type Item } from '../run/item';
import type { Run } from '../run/run';
import type { Session } from '../session';

/** A video's own audience replaces the channel's, so the owner must see a narrower one first. */
function Confirmation(props: { channel: string; count: number; publish: () => void }) {
  const path = `/api/channels/${props.channel}/audience`;
  const { value, again } = useLoaded(() => ask<AudienceSettings>('GET', path), path);
  if (!value?.ok) return <Unavailable answer={value} again={again} />;
  const { audience } = value.value;
  return (
    <>
      {audience !== 'public' && (
        <Note isWarning>{t.importChannelAudience(t.audiences[audience]!)}</Note>
      )}
      <MainButton label={t.publishDrafts(props.count)} act={props.publish} />
    </>
  );
}

function MainButton({ label, act }: { label: string; act: () => void }) {
  return (
    <p>
      <button type="button" class="btn main" onClick={act}>
        {label}
      </button>
    </p>
  );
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
  // An earlier import has offered it, and the owner may have declined or deleted it.
  const hasOld = offers.some(({ isChosen, items }) => isChosen && !items.every(isPending));
  return (
    <details open={hasHidden || hasOld}>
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

/** The list of the result begins with these drafts. */
function Doubts({ drafts, run, draw }: { drafts: Item[]; run: Run; draw: () => void }) {
  const countOf = (doubt: Doubt) => drafts.filter((item) => doubtOf(item) === doubt).length;
  const toggle = (doubt: Doubt) => {
    if (!run.included.delete(doubt)) run.included.add(doubt);
    draw();
  };
  return (
    <>
      {DOUBTS.filter(countOf).map((doubt) => (
        <label key={doubt} class="note warn">
          <input type="checkbox" checked={run.included.has(doubt)} onChange={() => toggle(doubt)} />
          <span>{t.importDoubts[doubt](countOf(doubt))}</span>
        </label>
      ))}
    </>
  );
}

export function Publishing({ session, run }: { session: Session; run: Run; turn: number }) {
  const isOwner = me.value?.channels.includes(session.channel) === true;
  const publishable = run.items.filter(isPublishable);
  const drafts = run.dueDrafts();
  const publishes = isOwner && drafts.length > 0;
  const staying =
    run.items.filter((item) => hasArrived(item) && item.isDraft).length - publishable.length;
  const isOpen = ({ playlist: { source }, isChosen }: Offer) =>
    isChosen || run.ticks.has(source) || !run.filled.has(source);
  const offers = run.offers().filter(isOpen);
  const publish = () => session.perform(run.publish(publishes));
  const tick = ({ playlist, isChosen }: Offer) => {
    run.ticks.set(playlist.source, !isChosen);
    session.draw();
  };
  return (
    <>
      {publishes && <p>{t.importAudiences}</p>}
      {publishes && <Audiences drafts={drafts} />}
      {isOwner && <Doubts drafts={publishable} run={run} draw={() => session.draw()} />}
      {!isOwner && publishable.length > 0 && <Note>{t.importOwnerPublishes}</Note>}
      {staying > 0 && <Note>{t.importStayDrafts(staying)}</Note>}
      {offers.length > 0 && <Offers offers={offers} tick={tick} />}
      {publishes && (
        <Confirmation channel={session.channel} count={drafts.length} publish={publish} />
      )}
      {!publishes && offers.some((offer) => offer.isChosen) && (
        <MainButton label={t.importCreateCollections} act={publish} />
      )}
    </>
  );
}
