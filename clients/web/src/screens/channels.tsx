// The channels that the user follows, and all channels. With ?language=de, those of a language.
import { useState } from 'preact/hooks';
import { languageName } from '../app/format';
import { useLoaded, useTitle } from '../app/hooks';
import { Moderated } from '../app/moderated';
import type { Place } from '../app/router';
import { me } from '../app/session';
import { channels, follows, streams } from '../net/api';
import { CardsLoading, StreamCard } from '../parts/cards';
import { Directory } from '../parts/directory';
import { NoAnswer } from '../parts/empty';
import { t } from '../text';

const PAGE = 60;

function Followed({ user }: { user: string }) {
  const names = useLoaded(follows, user).value;
  if (!names) return null;
  return (
    <section>
      <div class="head">
        <h2>{t.followedChannels}</h2>
      </div>
      {names.length === 0 && <p class="muted">{t.followNobody}</p>}
      <Directory channels={[...names].sort().map((name) => ({ name }))} />
    </section>
  );
}

function Live({ language }: { language: string }) {
  const load = () => streams({ language, order: 'viewers', limit: PAGE });
  const list = useLoaded(load, language).value?.streams ?? [];
  if (list.length === 0) return null;
  return (
    <section>
      <div class="head">
        <h2>{t.liveNow}</h2>
      </div>
      <div class="cards">
        {list.map((s) => (
          <StreamCard key={s.channel} stream={s} />
        ))}
      </div>
    </section>
  );
}

function Pages({ language, after = '' }: { language: string; after?: string }) {
  const { value, failed, again } = useLoaded(() => channels(language, PAGE, after), after);
  const [hasMore, setHasMore] = useState(false);
  if (!value) return failed ? <NoAnswer again={again} /> : <CardsLoading n={2} />;
  return (
    <div class="stack">
      {value.channels.length === 0 && <p class="muted">{t.nothingFound}</p>}
      <Directory channels={value.channels} />
      {value.next && hasMore && <Pages language={language} after={value.next} />}
      {value.next && !hasMore && (
        <button type="button" class="btn" onClick={() => setHasMore(true)}>
          {t.more}
        </button>
      )}
    </div>
  );
}

export default function Channels({ query }: Place) {
  const [language = ''] = (query.get('language') ?? '').split('-');
  const title = language === '' ? t.channels : `${t.channels}: ${languageName(language)}`;
  useTitle(title);
  return (
    <main class="page" id="main" tabIndex={-1}>
      <h1>{title}</h1>
      {language === '' && me.value && <Followed user={me.value.user} />}
      {language === '' && me.value && <Moderated user={me.value.user} />}
      {language !== '' && <Live language={language} />}
      <section>
        <div class="head">
          <h2>{t.everyChannel}</h2>
        </div>
        <Pages key={language} language={language} />
      </section>
    </main>
  );
}
