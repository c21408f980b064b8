// Channels as small links, whether they are live or not.
import { news } from '../app/news';
import type { ListedChannel } from '../net/api';
import { t } from '../text';
import { Name } from './name';
import { Pebble } from './pebble';

export type Entry = Partial<ListedChannel> & { name: string };

export function Directory({ channels }: { channels: Entry[] }) {
  return (
    <ul class="directory">
      {channels.map(({ name, owner = name, owner_shown_name: shown, title }) => (
        <li key={name} class="box row">
          <Pebble user={owner} text={name} />
          <div class="grow">
            <p class="one">
              <a class="plain" href={`/${name}`}>
                <strong>
                  <Name account={name} shown={shown} />
                </strong>
              </a>
            </p>
            {title && (
              <p class="muted small one" dir="auto">
                {title}
              </p>
            )}
          </div>
          {news.value.some((n) => n.channel === name) && <span class="live">{t.live}</span>}
        </li>
      ))}
    </ul>
  );
}
