// Shares a channel, or the collection that its page shows.
import { useLoaded } from '../app/hooks';
import { listFor, type Collection } from '../net/api';
import { ShareButton } from '../parts/share';
import { collectionsPath } from './requests';

interface Props {
  name: string;
  /** The channel's name in its page's URL. */
  address: string;
  who: string;
  /** What follows that name. */
  tab: string;
}

export function ShareChannel({ name, address, who, tab }: Props) {
  const id = /^collection\/(\w+)$/.exec(tab)?.[1];
  const collection = useLoaded(
    async () => (id ? listFor<Collection>(`${collectionsPath(name)}/${id}`) : undefined),
    `${name}/${id}`,
  ).value;
  if (id) {
    const embed = `/embed/${name}/collection-${id}`;
    return (
      <ShareButton path={`/${address}/${tab}`} embed={embed} title={collection?.title ?? who} />
    );
  }
  const playlist = `/hls/${name}/master.m3u8`;
  return (
    <ShareButton path={`/${address}`} embed={`/embed/${name}`} playlist={playlist} title={who} />
  );
}
