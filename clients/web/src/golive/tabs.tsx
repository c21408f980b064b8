// The tabs of Go live beside the studio, and who sees them. Each is loaded when it is opened.
import type { Me } from '../net/api';
import { later } from '../parts/later';
import type { Tab } from '../parts/tabs';
import { loadTextsOf, t } from '../text';
import { WebhooksTab } from '../webhooks/tab';

const Audience = later(async () => (await import('../audience/settings')).AudienceSettings);
const Broadcasts = later(async () => {
  const [tab] = await Promise.all([import('./broadcasts'), loadTextsOf('broadcasts')]);
  return tab.Broadcasts;
});
const Earnings = later(async () => (await import('./earnings')).Earnings);
const Emotes = later(async () => (await import('./emotes')).Emotes);
const Look = later(async () => (await import('./look')).Look);
const Moderators = later(async () => (await import('./moderators')).Moderators);
const Money = later(async () => (await import('./money')).Money);
const Schedule = later(async () => (await import('../schedule/editor')).ScheduleEditor);
const Settings = later(async () => (await import('./settings')).Settings);
const Statistics = later(async () => (await import('./statistics/statistics')).Statistics);
const Supporters = later(async () => (await import('./supporters')).Supporters);

const OWNER_ONLY = ['audience', 'webhooks', 'earnings', 'money', 'supporters'];

function maySee(user: Me, channel: string, tab: string): boolean {
  if (user.channels.includes(channel)) return true;
  return tab === 'statistics' ? user.role === 'operator' : !OWNER_ONLY.includes(tab);
}

export function tabsOf(user: Me, channel: string): Tab[] {
  const webhooks = `/api/channels/${channel}/webhooks` as const;
  const all = [
    { id: 'settings', title: t.streamSettings, content: <Settings channel={channel} /> },
    { id: 'schedule', title: t.schedule, content: <Schedule channel={channel} /> },
    { id: 'audience', title: t.audienceTab, content: <Audience channel={channel} /> },
    { id: 'look', title: t.channelLook, content: <Look channel={channel} /> },
    { id: 'broadcasts', title: t.pastBroadcasts, content: <Broadcasts channel={channel} /> },
    { id: 'moderators', title: t.team, content: <Moderators channel={channel} /> },
    { id: 'emotes', title: t.emotesAndAlerts, content: <Emotes channel={channel} /> },
    { id: 'statistics', title: t.statistics, content: <Statistics channel={channel} /> },
    { id: 'webhooks', title: t.webhooks, content: <WebhooksTab path={webhooks} /> },
    { id: 'earnings', title: t.earnings, content: <Earnings channel={channel} /> },
    { id: 'money', title: t.pricesAndPayouts, content: <Money channel={channel} user={user} /> },
    { id: 'supporters', title: t.supporters, content: <Supporters channel={channel} /> },
  ];
  return all.filter((tab) => maySee(user, channel, tab.id));
}
