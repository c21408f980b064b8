// The home page below the live channels: followed channels, and their newest recordings and clips.
// A visitor who follows nobody gets some of the site's channels instead, while nobody is live.
import { useLoaded } from '../app/hooks';
import { me } from '../app/session';
import { channels, follows, json, type Broadcast, type Channel, type Clip } from '../net/api';
import { t } from '../text';
import { BroadcastCard, ClipCard } from './cards';
import { Directory, type Entry } from './directory';
import { Name } from './name';
import { NoOperator } from './no_operator';

const CHANNELS = 12; // each costs up to three requests
const PER_CHANNEL = 4;
const CARDS = 8;

/** A channel that can't be read, such as a suspended one, has nothing. */
async function newest<T>(names: string[], kind: 'broadcasts' | 'clips') {
  const of = async (channel: string) => {
    const path = `/api/channels/${channel}/${kind}?limit=${PER_CHANNEL}`;
    const page = await json<Record<string, T[]>>(path).catch(() => undefined);
    return (page?.[kind] ?? []).map((item) => ({ ...item, channel }));
  };
  return (await Promise.all(names.map(of))).flat();
}

/** The list of follows has only the names of channels. */
async function entryOf(name: string): Promise<Entry> {
  const channel = await json<Channel>(`/api/channels/${name}`).catch(() => undefined);
  return { name, owner: channel?.owner, owner_shown_name: channel?.owner_shown_name };
}

async function load(isLoggedIn: boolean, isQuiet: boolean) {
  const followed = isLoggedIn ? await follows() : [];
  let listed: Entry[] = followed.slice(0, CHANNELS).map((name) => ({ name }));
  if (listed.length === 0 && isQuiet) listed = (await channels('', CHANNELS)).channels;
  const names = listed.map((c) => c.name);
  const [entries, broadcasts, clips] = await Promise.all([
    followed.length > 0 ? Promise.all(names.map(entryOf)) : listed,
    newest<Broadcast>(names, 'broadcasts'),
    newest<Clip>(names, 'clips'),
  ]);
  return {
    isFollowed: followed.length > 0,
    listed: entries,
    broadcasts: broadcasts.filter((b) => !b.live).sort((a, b) => b.started_ms - a.started_ms),
    clips: clips.sort((a, b) => b.created_ms - a.created_ms),
  };
}

export function Offline({ isQuiet }: { isQuiet: boolean }) {
  const user = me.value?.user;
  const key = `${user} ${isQuiet}`;
  const { value } = useLoaded(() => load(user !== undefined, isQuiet), key, 0, undefined, true);
  if (!value) return null;
  if (value.listed.length === 0) return isQuiet && user === undefined ? <NoOperator /> : null;
  const { isFollowed, listed, broadcasts, clips } = value;
  const by = (name: string) => (
    <Name account={name} shown={listed.find((c) => c.name === name)?.owner_shown_name} />
  );
  return (
    <>
      <section>
        <div class="head">
          <h2>{isFollowed ? t.followedChannels : t.channels}</h2>
          <a href="/-/channels">{t.everyChannel}</a>
        </div>
        <Directory channels={listed} />
      </section>
      {broadcasts.length > 0 && (
        <section>
          <div class="head">
            <h2>{t.recentBroadcasts}</h2>
          </div>
          <div class="cards">
            {broadcasts.slice(0, CARDS).map((b) => (
              <BroadcastCard
                key={b.broadcast}
                channel={b.channel}
                broadcast={b}
                by={by(b.channel)}
              />
            ))}
          </div>
        </section>
      )}
      {clips.length > 0 && (
        <section>
          <div class="head">
            <h2>{t.recentClips}</h2>
          </div>
          <div class="cards">
            {clips.slice(0, CARDS).map((c) => (
              <ClipCard key={c.clip} channel={c.channel} clip={c} by={by(c.channel)} />
            ))}
          </div>
        </section>
      )}
    </>
  );
}
