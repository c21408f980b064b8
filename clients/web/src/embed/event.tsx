// The frame of an event: its countdown, until the stream or the recording takes its place.
import { useEffect } from 'preact/hooks';
import { StageMessage } from '../player/stage_frame';
import { Countdown } from '../schedule/countdown';
import { useSchedule, type Schedule } from '../schedule/events';
import { dateIn, useOccasion } from '../schedule/occasion';
import { Cancellations, When } from '../schedule/row';
import { t } from '../text';
import { Frame, LeaveButton, type Framed } from './frame';
import { PlayVideoButton } from './live';
import { becomeFrameOf, leaveVideo } from './moves';
import { Loading, VideoFrame } from './video';

interface Props extends Framed {
  id: string;
}

function Announcement({ name, channel, query, id, schedule }: Props & { schedule: Schedule }) {
  const date = dateIn(query);
  const occasion = useOccasion({ name, id, date }, schedule);
  const { event, title, destination, now } = occasion;
  useEffect(() => {
    if (destination) becomeFrameOf(name, /\/vod\/(\w+)/.exec(destination)?.[1]);
  }, [destination]);
  if (occasion.isLoading || destination) return <Loading failed={occasion.ofDate.failed} />;
  const latest = occasion.videos.items?.find((video) => !video.live);
  if (title === undefined) {
    const text = schedule.isPartial ? t.eventMayBeProtected : undefined;
    return <StageMessage title={t.noEvent} text={text} />;
  }
  return (
    <StageMessage title={title || t.eventOver} picture={channel?.artwork?.offline}>
      {event && (
        <div class="next-event">
          <p>
            <When event={event} />
          </p>
          {!date && <Cancellations event={event} />}
          <Countdown event={event} now={now} />
        </div>
      )}
      {latest && <PlayVideoButton video={latest} />}
    </StageMessage>
  );
}

export function EventFrame({ video, ...props }: Props & { video: string | undefined }) {
  const { name, channel, id } = props;
  const { value: schedule, failed } = useSchedule(name, true);
  if (video) {
    const tools = <LeaveButton label={t.leaveVideo} />;
    return <VideoFrame {...props} id={video} tools={tools} ended={leaveVideo} />;
  }
  return (
    <Frame name={name} channel={channel} page={`/${name}/event/${id}`}>
      {schedule ? <Announcement {...props} schedule={schedule} /> : <Loading failed={failed} />}
    </Frame>
  );
}
