// A user's own account. Each tab has an address: /-/account/tokens.
import { useEffect } from 'preact/hooks';
import { useTitle } from '../app/hooks';
import { go, type Place } from '../app/router';
import { me } from '../app/session';
import { useUser } from '../app/use_user';
import { takeWish } from '../app/wish';
import { History } from '../account/history';
import { Notifications } from '../account/notifications';
import { Paid } from '../account/paid';
import { Profile } from '../account/profile';
import { Security } from '../account/security';
import { Subscriptions } from '../account/subscriptions';
import { Tokens } from '../account/tokens';
import { GroupsTab } from '../groups/tab';
import { CardsLoading } from '../parts/cards_loading';
import { Tabs } from '../parts/tabs';
import { t } from '../text';

export default function Account({ name: tab }: Place) {
  useTitle(t.account);
  useUser();
  const user = me.value;
  useEffect(() => {
    // a log-in provider always leads here
    const page = user ? takeWish('page') : '';
    if (page !== '') go(page, 'replace');
  }, [user]);
  if (!user)
    return (
      <main class="page mid" id="main" tabIndex={-1}>
        <h1>{t.account}</h1>
        <CardsLoading n={1} />
      </main>
    );
  const tabs = [
    { id: 'profile', title: t.profile, content: <Profile user={user} /> },
    { id: 'security', title: t.security, content: <Security user={user} /> },
    { id: 'notifications', title: t.notifications, content: <Notifications user={user} /> },
    { id: 'history', title: t.watchHistory, content: <History /> },
    { id: 'subscriptions', title: t.subscriptions, content: <Subscriptions user={user.user} /> },
    { id: 'payments', title: t.tipsAndGifts, content: <Paid /> },
    { id: 'groups', title: t.groups, content: <GroupsTab base="/api/me" /> },
    { id: 'tokens', title: t.tokens, content: <Tokens /> },
  ];
  const chosen = tabs.some((x) => x.id === tab) ? tab : 'profile';
  return (
    <main class="page mid" id="main" tabIndex={-1}>
      <h1>{t.account}</h1>
      <div class="acc">
        <Tabs
          label={t.account}
          tabs={tabs}
          chosen={chosen}
          choose={(id) => go(`/-/account/${id}`)}
        />
      </div>
    </main>
  );
}
