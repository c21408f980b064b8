// What a page shows of another person in the talk.
import { Pebble } from '../parts/pebble';
import { t } from '../text';
import type { Person } from './talk/messages';
import type { Peer } from './talk/peer';
import { Video } from './video';
import './speakers.css';

/** On the scale of `Peer.level`. */
const SPEAKING_LEVEL = 35;

/** The level changes ten times a second, so only this element follows it. */
function SpeakingRing({ peer }: { peer: Peer }) {
  return <span class="speaking" hidden={peer.level.value < SPEAKING_LEVEL} />;
}

function troubleOf(person: Person, peer: Peer | undefined): string | undefined {
  if (!person.connected) return t.stageAway;
  if (peer?.link.value === 'connecting') return t.studioPhases.connecting;
  return peer?.link.value === 'away' ? t.studioPhases.reconnecting : undefined;
}

export function PersonPicture({ person, peer }: { person: Person; peer: Peer | undefined }) {
  const trouble = troubleOf(person, peer);
  return (
    <div class="person-picture" data-link={peer?.link.value}>
      {peer?.hasVideo.value ? (
        <Video stream={peer.stream.value} />
      ) : (
        <Pebble user={person.name} picture={false} />
      )}
      {peer && <SpeakingRing peer={peer} />}
      {trouble && <span class="trouble small">{trouble}</span>}
    </div>
  );
}
