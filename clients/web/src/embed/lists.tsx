// The frames of the archive and of a collection. Their videos play in the frame.
import { useEffect } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { loadPositions } from '../home/positions';
import { StageMessage } from '../player/stage_frame';
import { t } from '../text';
import { OneCollection, useContinuation } from '../videos/collections';
import { CARDS_PAGE, Library } from '../videos/library';
import { useVideos } from '../videos/requests';
import { useSeries } from '../videos/series';
import { Frame, LeaveButton, Scrolled, type Framed } from './frame';
import { leaveVideo, showVideo } from './moves';
import { Loading, VideoFrame } from './video';

interface Props extends Framed {
  /** The one that is shown instead of the list. */
  video: string | undefined;
}

export function ArchiveFrame({ video, ...framed }: Props) {
  const { name, channel, query } = framed;
  if (video) {
    return <VideoFrame {...framed} id={video} tools={<LeaveButton label={t.allVideos} />} />;
  }
  return (
    <Frame name={name} channel={channel} page={`/${name}/videos`}>
      <Scrolled>
        <Library channel={name} query={query} />
      </Scrolled>
    </Frame>
  );
}

interface OfCollection {
  collection: string;
}

/** Leads to the video with which the viewer continues, or else to the first one. */
function Opening({ name, collection }: OfCollection & { name: string }) {
  const list = useVideos(name, { collection }, CARDS_PAGE);
  const next = useContinuation({ channel: name, collection }, list);
  const video = next === undefined ? undefined : (next?.video ?? list.items?.[0]?.broadcast);
  const isEmpty = list.items?.length === 0;
  useEffect(() => {
    if (isEmpty)
      leaveVideo(); // the list says why
    else if (video) showVideo(video);
  }, [video, isEmpty]);
  return <Loading failed={list.problem !== undefined} />;
}

function Part({ collection, ...video }: Framed & OfCollection & { id: string }) {
  const found = useSeries(video.name, video.id, collection);
  const place = found?.collection === collection ? found : undefined;
  const playOn = () => {
    if (place?.next && !place.next.locked) showVideo(place.next.broadcast);
    else leaveVideo();
  };
  const note = place && (
    <>
      <bdi>{place.title}</bdi> · {t.videoOfAll(place.position, place.videos)}
    </>
  );
  const tools = <LeaveButton label={t.allVideos} />;
  return <VideoFrame {...video} tools={tools} note={note} ended={playOn} />;
}

export function CollectionFrame({ video, collection, ...framed }: Props & OfCollection) {
  const { name, channel, query } = framed;
  const hasPositions = useLoaded(() => loadPositions().then(() => true), '').value;
  if (video) return <Part {...framed} collection={collection} id={video} />;
  const content = () => {
    if (query.has('list')) {
      return (
        <Scrolled>
          <OneCollection channel={name} collection={collection} query={query} />
        </Scrolled>
      );
    }
    if (!hasPositions) return <StageMessage title={t.loading} isBusy />;
    return <Opening name={name} collection={collection} />;
  };
  return (
    <Frame name={name} channel={channel} page={`/${name}/collection/${collection}`}>
      {content()}
    </Frame>
  );
}
