// The head of every page: where one can go, search, news, and the user's own menu.
import { useState } from 'preact/hooks';
import { Logo, PageLinks } from '../brand/parts';
import { ChannelAvatar } from '../parts/channel_identity';
import { Icon } from '../parts/icon';
import { Menu } from '../parts/menu';
import { WithOpenReports } from '../parts/open_reports';
import { Pebble } from '../parts/pebble';
import { LANGUAGES, changeLanguage, t } from '../text';
import { chooseTv, isTv } from '../tv/mode';
import { guess } from '../tv/steering';
import { isOff } from './features';
import { ago } from './format';
import { ModeratedInMenu } from './moderated';
import { news, seeNews, seenMs } from './news';
import { address } from './router';
import { SearchBox } from './search_box';
import { logInPath, logOut, mayStream, me, startAfresh } from './session';
import { changeTheme, isDark } from './theme';

function Bell() {
  const fresh = news.value.filter((n) => n.started_ms > seenMs.value).length;
  return (
    <Menu
      label={fresh > 0 ? t.newsNew(fresh) : t.news}
      opened={seeNews}
      class={fresh > 0 ? 'ib fresh' : 'ib'}
      icon="bell"
    >
      {news.value.length === 0 && <p class="muted small hint">{t.noNews}</p>}
      {news.value.map((n) => (
        <a key={n.broadcast} href={`/${n.channel}`}>
          <ChannelAvatar name={n.channel} of={n} size="s" />
          <span>
            <bdi>{t.isLive(n.channel_shown_name ?? n.display_name)}</bdi>
            <br />
            <span class="muted small">{ago(n.started_ms)}</span>
          </span>
        </a>
      ))}
      <a href="/-/account/notifications">
        <Icon name="gear" />
        {t.notifications}
      </a>
    </Menu>
  );
}

function ThemeButton() {
  const [dark, noteDark] = useState(isDark);
  const change = () => {
    changeTheme();
    noteDark(isDark());
  };
  return (
    <button type="button" onClick={change}>
      <Icon name={dark ? 'moon' : 'sun'} />
      {t.theme}
      <span class="sr">: {dark ? t.themeIsDark : t.themeIsLight}</span>
    </button>
  );
}

function Settings() {
  return (
    <>
      <ThemeButton />
      <button type="button" onClick={() => chooseTv(!isTv.value)}>
        <Icon name="screen" />
        {isTv.value ? t.tvModeLeave : t.tvMode}
      </button>
      <span class="languages" role="group" aria-label={t.language}>
        {Object.entries(LANGUAGES).map(([code, name]) => (
          <button
            key={code}
            type="button"
            lang={code}
            aria-current={code === document.documentElement.lang}
            onClick={() => changeLanguage(code)}
          >
            {name}
          </button>
        ))}
      </span>
      <PageLinks />
    </>
  );
}

function uploadPath(): string {
  const channel = me.value?.channels[0];
  return channel ? `/-/go-live/${channel}/videos` : '/-/go-live?open=videos';
}

function OwnMenu() {
  const user = me.value!;
  const isStaff = user.role === 'staff' || user.role === 'operator';
  return (
    <Menu label={t.yourMenu} face={<Pebble user={user.user} text={user.display_name} size="s" />}>
      <a href="/-/account">
        <Icon name="user" />
        {t.account}
      </a>
      <a href="/-/channels">
        <Icon name="users" />
        {t.homeChannels}
      </a>
      {user.channels.map((name) => (
        <a key={name} href={`/${name}`}>
          <Icon name="play" />
          {t.yourChannel(name)}
        </a>
      ))}
      {mayStream() && (
        <a href="/-/go-live">
          <Icon name="cam" />
          {t.studioName}
        </a>
      )}
      {mayStream() && !isOff('uploads') && (
        <a href={uploadPath()}>
          <Icon name="upload" />
          {t.uploadLink}
        </a>
      )}
      {user.channels.slice(0, 1).map((name) => (
        <a key={name} href={`/-/moderate/${name}`}>
          <Icon name="shield" />
          {t.moderate}
        </a>
      ))}
      {isStaff && (
        <a href="/-/admin">
          <Icon name="server" />
          <WithOpenReports title={t.administration} />
        </a>
      )}
      <Settings />
      <button
        type="button"
        onClick={() => void logOut().then((done) => (done ? startAfresh() : undefined))}
      >
        <Icon name="out" />
        {t.logOut}
      </button>
      <ModeratedInMenu user={user.user} />
    </Menu>
  );
}

export function Header() {
  const path = new URL(address.value).pathname;
  const offersStreaming = mayStream() && !isTv.value;
  const current = (to: string) => (path === to ? 'page' : undefined);
  return (
    <>
      <a
        class="btn main skip"
        href="#main"
        onClick={(e) => {
          e.preventDefault();
          document.getElementById('main')?.focus();
        }}
      >
        {t.skip}
      </a>
      <header class="top">
        <Logo />
        <nav aria-label={t.mainMenu}>
          <a href="/" aria-current={current('/')}>
            {t.watch}
          </a>
          <a href="/-/channels" aria-current={current('/-/channels')}>
            {t.channels}
          </a>
          {offersStreaming && (
            <a href="/-/go-live" aria-current={current('/-/go-live')}>
              {t.goLive}
            </a>
          )}
          {offersStreaming && !isOff('uploads') && <a href={uploadPath()}>{t.uploadLink}</a>}
        </nav>
        <SearchBox />
        {guess.value !== 'none' && !isTv.value && (
          <button type="button" class="btn" onClick={() => chooseTv(true)}>
            <Icon name="screen" />
            {t.tvMode}
          </button>
        )}
        {me.value && <Bell />}
        {me.value && <OwnMenu />}
        {me.value === null && (
          <>
            <Menu label={t.settings} icon="gear">
              <Settings />
              <a href="/-/channels">
                <Icon name="users" />
                {t.channels}
              </a>
              {mayStream() && (
                <a href="/-/go-live">
                  <Icon name="cam" />
                  {t.goLive}
                </a>
              )}
            </Menu>
            <a class="btn main account-link" href={logInPath()}>
              {t.logIn}
            </a>
          </>
        )}
        {me.value === undefined && (
          <>
            <span class="ib" />
            <span class="ib" />
          </>
        )}
      </header>
    </>
  );
}
