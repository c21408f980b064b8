// The frames for other pages: a channel, a video, a clip, a collection, an event, the archive and
// the chat. embed/ has one file for each kind.
import { useLayoutEffect, useState } from 'preact/hooks';
import { useLoaded, useTitle } from '../app/hooks';
import type { Place } from '../app/router';
import { takeFirst, type First } from '../app/state';
import { isListFrame, pastOf } from '../audience/past';
import { Frame, type Framed } from '../embed/frame';
import { ChannelFrame } from '../embed/live';
import { useMessages } from '../embed/messages/use_messages';
import { captionsOf } from '../embed/options';
import { ClipFrame, VideoFrame } from '../embed/video';
import { onlyAdvances } from '../home/positions';
import * as api from '../net/api';
import { channelLabel } from '../parts/channel_identity';
import { later } from '../parts/later';
import { askedCaptions } from '../player/asked_captions';
import { StageMessage } from '../player/stage_frame';
import { t } from '../text';

const CHANNEL_MS = 30_000;

const Blank = () => <main id="main" class="embed" />;
const ArchiveFrame = later(async () => (await import('../embed/lists')).ArchiveFrame, Blank);
const CollectionFrame = later(async () => (await import('../embed/lists')).CollectionFrame, Blank);
const EventFrame = later(async () => (await import('../embed/event')).EventFrame, Blank);
const ChatFrame = later(async () => (await import('../embed/chat')).ChatFrame, Blank);

/** A frame may play while its visitor reads something else. That must not cost a position. */
function keepPositionsUntilUsed(): () => void {
  const events = ['pointerdown', 'keydown'];
  const release = () => (onlyAdvances.value = false);
  onlyAdvances.value = true;
  events.forEach((type) => addEventListener(type, release, true));
  return () => events.forEach((type) => removeEventListener(type, release, true));
}

function frameOf(place: Place, framed: Framed, first: First) {
  const video = pastOf(place).broadcast;
  const [kind, id = ''] = place.id.split('-');
  switch (kind) {
    case '':
      return <ChannelFrame {...framed} video={video} first={first.stream} />;
    case 'clip':
      return <ClipFrame {...framed} id={id} />;
    case 'collection':
      return <CollectionFrame {...framed} collection={id} video={video} />;
    case 'event':
      return <EventFrame {...framed} id={id} video={video} />;
    case 'videos':
      return <ArchiveFrame {...framed} video={video} />;
    case 'chat':
      return <ChatFrame {...framed} />;
    default:
      return <VideoFrame {...framed} id={place.id} />;
  }
}

export default function Embed(place: Place) {
  const { name, id, query } = place;
  const [first] = useState(takeFirst);
  const isOfOneVideo = /^(clip-)?[0-9a-f]{16}$/.test(id);
  const channel = useLoaded(
    async (isRefresh) => (await api.channel(name, isRefresh)) ?? null,
    name,
    isOfOneVideo ? 0 : CHANNEL_MS,
    first.channel,
  ).value;
  useTitle(channelLabel(name, channel));
  const showsList = channel && isListFrame(place) && !pastOf(place).broadcast;
  useMessages(showsList ? { channel: name } : undefined);
  useLayoutEffect(keepPositionsUntilUsed, []);
  useLayoutEffect(() => void (askedCaptions.value = captionsOf(query)), []);
  if (channel === null || channel?.closed) {
    const [title, text] = channel ? [t.closed, t.closedText] : [t.noChannel, undefined];
    return (
      <Frame name="" channel={undefined} page="/">
        <StageMessage title={title} text={text} />
      </Frame>
    );
  }
  // The page's stream is out of date when an event's frame turns into the channel's.
  if (id !== '') first.stream = undefined;
  return frameOf(place, { name, channel, query }, first);
}
