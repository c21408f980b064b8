// Channels as small links, whether they are live or not.
import type { News, PersonalChannel } from '../net/api';
import { t } from '../text';
import { ChannelAvatar, ChannelName } from './channel_identity';

function Entry({ channel, stream }: { channel: PersonalChannel; stream: News | undefined }) {
  const title = stream?.title ?? channel.title;
  return (
    <li class="box row">
      <ChannelAvatar name={channel.name} of={channel} />
      <div class="grow">
        <p class="one">
          <a class="plain" href={`/${channel.name}`}>
            <strong>
              <ChannelName name={channel.name} of={channel} />
            </strong>
          </a>
        </p>
        {title && (
          <p class="muted small one" dir="auto">
            {title}
          </p>
        )}
      </div>
      {stream && <span class="live">{stream.rerun ? t.rerun : t.live}</span>}
    </li>
  );
}

export function Directory({ channels, live }: { channels: PersonalChannel[]; live: News[] }) {
  return (
    <ul class="directory">
      {channels.map((c) => (
        <Entry key={c.name} channel={c} stream={live.find((s) => s.channel === c.name)} />
      ))}
    </ul>
  );
}
