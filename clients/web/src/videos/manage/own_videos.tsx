// The studio's page of videos: uploads, and the table with its search.
import { useState } from 'preact/hooks';
import { Uploads } from '../../golive/uploads';
import type { Broadcast, BroadcastList } from '../../net/api';
import { useList } from '../../parts/use_list';
import { t } from '../../text';
import { Filters, QueryChoice } from '../filters';
import { choiceOf, ORDERS, searchOf, usePageInUrl } from '../query';
import { videosPath, type Filter } from '../requests';
import type { Named } from './bulk';
import { Deletion } from './bulk_bar';
import { VideoTable } from './table';
import '../../style/own_videos.css';

const LIST_MS = 5000;
const PAGE = 50;
const FILTERS: Record<string, Filter> = {
  all: {},
  draft: { state: 'draft' },
  published: { state: 'published' },
  unlisted: { state: 'unlisted' },
  protected: { state: 'protected' },
  upload: { kind: 'upload' },
  stream: { kind: 'stream' },
};

export function OwnVideos({ channel, query }: { channel: string; query: URLSearchParams }) {
  const choices = Object.keys(FILTERS);
  const shown = choiceOf(query, 'show', choices);
  const q = searchOf(query);
  const order = choiceOf(query, 'order', ORDERS);
  const path = videosPath(channel, { order, q, ...FILTERS[shown], personal: '1' });
  const pages = useList<Broadcast, BroadcastList>(path, 'broadcasts', {
    size: PAGE,
    everyMs: LIST_MS,
  });
  const list = usePageInUrl(pages, query, PAGE);
  const [doomed, doom] = useState<Named>();
  const empty = q === '' && shown === 'all' ? t.noBroadcastsText : t.nothingFound;
  return (
    <div class="stack wide-gap">
      <Uploads channel={channel} changed={list.again} deleteRecording={doom} />
      <div class="box stack">
        <Filters query={query} total={list.first?.total}>
          <QueryChoice
            query={query}
            name="show"
            label={t.filterVideos}
            choices={choices}
            texts={t.videoFilters}
          />
        </Filters>
        {/* The key ends the selection, so that no action reaches videos that no longer match. */}
        <VideoTable
          key={`${channel} ${shown} ${q}`}
          channel={channel}
          path={path}
          list={list}
          empty={empty}
        />
      </div>
      {doomed && (
        <Deletion
          channel={channel}
          videos={[doomed]}
          changed={list.again}
          close={() => doom(undefined)}
        />
      )}
    </div>
  );
}
