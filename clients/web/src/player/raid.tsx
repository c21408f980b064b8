// A raid, as its viewers see it. Those who watch live move on; those who are behind get a link.
import type { RoomState } from '../chat/state';
import { t } from '../text';
import { current } from './current';
import { Onward } from './onward';
import type { Timeline } from './timeline';

const RAID_MS = 10_000;
/** The link stays this long: a page that connects again may hear of an old raid. */
export const OFFERED_MS = 600_000;

interface Props {
  room: RoomState;
  /** The display name of the channel that raids. */
  who: string;
  /** Of the stream that the viewer watches. */
  timeline: Timeline | undefined;
}

export function Raid({ room, who, timeline }: Props) {
  const raid = room.raid.value;
  if (!raid || room.now() > raid.time + OFFERED_MS) return null;
  return (
    <Onward
      key={raid.time}
      id={`raid ${raid.time}`}
      to={`/${raid.channel}`}
      text={t.raidsTo(who, raid.channel)}
      goText={t.raidGo(raid.channel)}
      secondsLeft={() => Math.min(RAID_MS, raid.time + RAID_MS - room.now()) / 1000}
      mayMove={() => !timeline?.isRewound.peek() && !timeline?.isPaused.peek()}
      stay={() => (room.raid.value = undefined)}
      leaving={() => current.peek()?.pause()} // so that it does not play on in the mini player
    />
  );
}
