// The user's channels, and all that the viewer may watch. With ?language=de, those of a language.
import { languageName } from '../app/format';
import { hiddenChannels, isShown, setHiddenChannels } from '../app/hidden_channels';
import { useTitle } from '../app/hooks';
import { Moderated } from '../app/moderated';
import { news } from '../app/news';
import type { Place } from '../app/router';
import { expectedUser } from '../app/session';
import { followedChannels } from '../home/content';
import { StreamList } from '../home/live';
import { hasLanguage, useStreams } from '../home/use_streams';
import { channels, type News, type PersonalChannel } from '../net/api';
import { Directory } from '../parts/directory';
import { List } from '../parts/list';
import { Pager, pagesAt, usePages } from '../parts/use_list';
import { Shelf } from '../parts/shelf';
import { t } from '../text';

const PAGE = 60;
const ownPages = (query: string) =>
  pagesAt<PersonalChannel>(`/api/me/channels${query}`, 'channels', { size: PAGE });

async function yourPage(after: string) {
  const page = await ownPages('')(after, false);
  if (page.ok || page.status !== 404) return page;
  return { ok: true, value: { items: await followedChannels() } } as const;
}

/** The pressed button disappears, so the focus needs another place. */
function changeHidden(names: string[]): void {
  setHiddenChannels(names);
  document.getElementById('main')?.focus({ preventScroll: true });
}

function Yours({ live }: { live: News[] }) {
  const list = usePages('yours', yourPage);
  const hidden = hiddenChannels.value;
  const shown = { ...list, items: list.items?.filter(({ name }) => isShown(name)) };
  const hide = (name: string) => changeHidden([...hidden, name]);
  const restore = hidden.length > 0 && (
    <button type="button" class="btn" onClick={() => changeHidden([])}>
      {t.showHiddenChannels}
    </button>
  );
  return (
    <Shelf title={t.homeChannels} tools={restore}>
      <List list={shown} empty={restore ? null : t.followNobody}>
        {(items) => <Directory channels={items} live={live} hide={hide} />}
      </List>
    </Shelf>
  );
}

/** The first page begins with the protected channels that admit the user. */
async function sitePage(language: string, after: string) {
  const unlisted = new Pager(ownPages('?unlisted=1'));
  const [page, own = []] = await Promise.all([
    channels(language, PAGE, after),
    after === '' && expectedUser() ? unlisted.extend(Infinity) : [],
  ]);
  const items = [...own.filter((channel) => hasLanguage(channel, language)), ...page.channels];
  const hasFailed = (unlisted.problem.peek()?.status ?? 404) !== 404; // release 0.4 lacks that list
  const incomplete = hasFailed || unlisted.shown.peek()?.incomplete;
  return { ok: true, value: { items, next: page.next, incomplete } } as const;
}

export default function Channels({ query }: Place) {
  const [language = ''] = (query.get('language') ?? '').split('-');
  const title = language === '' ? t.channels : `${t.channels}: ${languageName(language)}`;
  useTitle(title);
  const user = expectedUser();
  const streams = useStreams({ order: 'viewers', language, limit: PAGE });
  const live = [...news.value, ...(streams.items ?? [])];
  const all = usePages<PersonalChannel>(`all ${language}`, (after) => sitePage(language, after));
  return (
    <main class="page" id="main" tabIndex={-1}>
      <h1>{title}</h1>
      {language === '' && user && <Yours live={live} />}
      {language === '' && user && <Moderated user={user} />}
      {language !== '' && Boolean(streams.items?.length) && (
        <Shelf title={t.liveNow}>
          <StreamList list={streams} empty={null} />
        </Shelf>
      )}
      <Shelf title={t.everyChannel}>
        <List list={all} empty={t.nothingFound}>
          {(items) => <Directory channels={items} live={live} />}
        </List>
      </Shelf>
    </main>
  );
}
