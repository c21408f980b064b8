// Channels as small links, whether they are live or not.
import type { News, PersonalChannel } from '../net/api';
import { t } from '../text';
import { ChannelAvatar, ChannelName } from './channel_identity';
import { Icon } from './icon';

interface Props {
  channels: PersonalChannel[];
  live: News[];
  hide?: (channel: string) => void;
}

interface EntryProps extends Pick<Props, 'hide'> {
  channel: PersonalChannel;
  stream: News | undefined;
}

function Entry({ channel, stream, hide }: EntryProps) {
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
      {hide && (
        <button
          type="button"
          class="ib"
          title={t.hideChannel(channel.name)}
          aria-label={t.hideChannel(channel.name)}
          onClick={() => hide(channel.name)}
        >
          <Icon name="x" />
        </button>
      )}
    </li>
  );
}

export function Directory({ channels, live, hide }: Props) {
  return (
    <ul class="directory">
      {channels.map((c) => (
        <Entry
          key={c.name}
          channel={c}
          stream={live.find((s) => s.channel === c.name)}
          hide={hide}
        />
      ))}
    </ul>
  );
}
