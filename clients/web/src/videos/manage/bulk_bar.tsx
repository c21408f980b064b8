// The actions for the selected videos.
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { me } from '../../app/session';
import type { Broadcast } from '../../net/api';
import { later } from '../../parts/later';
import { t } from '../../text';

const BulkAudience = later(
  async () => (await import('./bulk_audience')).BulkAudience,
  () => null,
);
const BulkCollection = later(
  async () => (await import('./bulk_collection')).BulkCollection,
  () => null,
);
export const Deletion = later(
  async () => (await import('./deletion')).Deletion,
  () => null,
);

type Action = 'publish' | 'audience' | 'collect' | 'delete';

/** Only Publish ends a draft, and it never widens the audience of a published video. */
function affected(videos: Broadcast[], action: Action | undefined): Broadcast[] {
  if (action === 'publish') return videos.filter((video) => video.draft);
  return action === 'audience' ? videos.filter((video) => !video.draft) : videos;
}

interface Props {
  channel: string;
  videos: Broadcast[];
  changed: (ids: string[]) => void;
  /** Follows the number of selected videos. */
  children: ComponentChildren;
}

export function BulkBar({ channel, videos, changed, children }: Props) {
  const [action, open] = useState<Action>();
  const isOwner = me.value?.channels.includes(channel) === true;
  const button = (opens: Action, label: string, look = '') => (
    <button
      type="button"
      class={`btn ${look}`}
      disabled={affected(videos, opens).length === 0}
      onClick={() => open(opens)}
    >
      {label}
    </button>
  );
  const props = {
    channel,
    videos: affected(videos, action),
    changed,
    close: () => open(undefined),
  };
  return (
    <>
      <div class="bulk-bar row wrap">
        <p class="row wrap">
          <strong class="num" aria-live="polite">
            {t.videosSelected(videos.length)}
          </strong>
          {children}
        </p>
        {isOwner && button('publish', t.uploadPublish, 'main')}
        {isOwner && button('audience', t.audienceTab)}
        {button('collect', t.addToCollection)}
        {button('delete', t.delete, 'line danger')}
      </div>
      {action === 'publish' && <BulkAudience {...props} publishes />}
      {action === 'audience' && <BulkAudience {...props} publishes={false} />}
      {action === 'collect' && <BulkCollection {...props} />}
      {action === 'delete' && <Deletion {...props} />}
    </>
  );
}
