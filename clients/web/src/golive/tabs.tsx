// The pages of the studio, and who sees them. Each is loaded when it is opened.
import type { ComponentChildren } from 'preact';
import { isOff } from '../app/features';
import type { Me } from '../net/api';
import { later } from '../parts/later';
import type { Section } from '../parts/side_bar';
import { t, withTexts } from '../text';
import { WebhooksTab } from '../webhooks/tab';

const Addresses = later(
  async () => (await withTexts('addresses', import('../audience/addresses'))).Addresses,
);
const AlertsPage = later(
  async () => (await withTexts('overlays', import('./overlays'))).AlertsPage,
);
const Audience = later(
  async () => (await withTexts('settings', import('../audience/settings'))).AudienceSettings,
);
const AutomaticCaptions = later(
  async () =>
    (await withTexts('automatic_captions', import('./automatic_captions'))).AutomaticCaptions,
);
const ChatSettings = later(async () => (await import('./fields')).ChatSettings);
const Earnings = later(async () => (await withTexts('earnings', import('./earnings'))).Earnings);
const Embedding = later(
  async () => (await withTexts('embedding', import('./embedding'))).Embedding,
);
const Emotes = later(async () => (await withTexts('emotes', import('./emotes'))).Emotes);
const Look = later(async () => (await withTexts('look', import('./look'))).Look);
const Moderators = later(
  async () => (await withTexts('moderators', import('./moderators'))).Moderators,
);
const Money = later(async () => (await withTexts('money', import('./money'))).Money);
const PayoutDetails = later(
  async () => (await withTexts('money', import('./money'))).PayoutDetails,
);
const Restream = later(async () => (await withTexts('restream', import('./restream'))).Restream);
const Schedule = later(
  async () => (await withTexts('editor', import('../schedule/editor'))).ScheduleEditor,
);
const Settings = later(async () => (await withTexts('settings', import('./settings'))).Settings);
const Source = later(async () => (await withTexts('source', import('./source'))).Source);
const Statistics = later(
  async () => (await withTexts('statistics', import('./statistics/statistics'))).Statistics,
);
const Supporters = later(
  async () => (await withTexts('supporters', import('./supporters'))).Supporters,
);
const OwnVideos = later(
  async () => (await withTexts('own_videos', import('../videos/manage/own_videos'))).OwnVideos,
);
const VideoEditor = later(
  async () =>
    (await withTexts('video_editor', import('../videos/manage/video_editor'))).VideoEditor,
);
const OwnCollections = later(
  async () =>
    (await withTexts('own_collections', import('../videos/manage/own_collections'))).OwnCollections,
);
const ImportPage = later(
  async () => (await withTexts('import_page', import('../import/import_page'))).ImportPage,
  undefined,
  false,
);
const Trash = later(async () => (await withTexts('trash', import('./trash'))).Trash);
const StoragePage = later(
  async () => (await withTexts('limits', import('../storage/limits'))).StoragePage,
);

const OWNER_ONLY = ['audience', 'guests', 'webhooks', 'earnings', 'money', 'payout', 'supporters'];
const NOT_FOR_EDITORS = ['statistics', 'source', 'restream', 'settings', 'embedding'];

function maySee(user: Me, channel: string, page: string): boolean {
  if (user.channels.includes(channel)) return true;
  return NOT_FOR_EDITORS.includes(page) ? user.role === 'operator' : !OWNER_ONLY.includes(page);
}

interface Studio {
  user: Me;
  channel: string;
  hasMoney: boolean;
  query: URLSearchParams;
  /** The content of the first page. */
  dashboard: ComponentChildren;
}

function videoPages(channel: string, query: URLSearchParams): Section['pages'] {
  const id = /^[0-9a-f]{16}$/.exec(query.get('edit') ?? '')?.[0];
  const videos = id ? (
    <VideoEditor key={id} channel={channel} id={id} />
  ) : (
    <OwnVideos channel={channel} query={query} />
  );
  return [
    { id: 'videos', title: t.videosTab, content: videos },
    {
      id: 'collections',
      title: t.collections,
      content: <OwnCollections channel={channel} id={id} />,
    },
    {
      id: 'import',
      title: t.importTab,
      content: <ImportPage channel={channel} />,
      isUnused: isOff('uploads'),
    },
    { id: 'trash', title: t.trash, content: <Trash channel={channel} />, isUnused: isOff('trash') },
    { id: 'storage', title: t.storage, content: <StoragePage channel={channel} /> },
  ];
}

function allSections({ user, channel, query, hasMoney, dashboard }: Studio): Section[] {
  const names = t.studioMenu;
  const webhooks = `/api/channels/${channel}/webhooks` as const;
  const live = [
    { id: 'studio', title: t.goLive, content: dashboard },
    { id: 'source', title: names.source, content: <Source channel={channel} hasForm /> },
    { id: 'restream', title: t.restream, content: <Restream channel={channel} canEdit /> },
  ];
  const schedule = [{ id: 'schedule', title: t.schedule, content: <Schedule channel={channel} /> }];
  const supporters = hasMoney ? names.supporters : t.followerList;
  const community = [
    {
      id: 'supporters',
      title: supporters,
      content: <Supporters channel={channel} hasMoney={hasMoney} />,
    },
    { id: 'chat', title: names.chat, content: <ChatSettings channel={channel} /> },
    { id: 'moderators', title: t.team, content: <Moderators channel={channel} /> },
    { id: 'emotes', title: t.emotes, content: <Emotes channel={channel} /> },
    { id: 'alerts', title: t.alerts, content: <AlertsPage channel={channel} /> },
  ];
  const statistics = [
    { id: 'statistics', title: t.statistics, content: <Statistics channel={channel} /> },
  ];
  const money = [
    { id: 'earnings', title: t.earnings, content: <Earnings channel={channel} /> },
    { id: 'money', title: names.tiers, content: <Money channel={channel} /> },
    { id: 'payout', title: t.payoutDetails, content: <PayoutDetails user={user} /> },
  ].map((page) => ({ ...page, isUnused: !hasMoney }));
  const settings = [
    { id: 'audience', title: names.audience, content: <Audience channel={channel} /> },
    { id: 'guests', title: names.guests, content: <Addresses channel={channel} /> },
    { id: 'look', title: t.channelLook, content: <Look channel={channel} /> },
    { id: 'settings', title: names.stream, content: <Settings channel={channel} /> },
    { id: 'captions', title: t.captionsGroup, content: <AutomaticCaptions channel={channel} /> },
    { id: 'embedding', title: names.embedding, content: <Embedding channel={channel} /> },
    { id: 'webhooks', title: t.webhooks, content: <WebhooksTab path={webhooks} /> },
  ];
  return [
    { title: t.live, icon: 'cam', pages: live },
    { title: names.videos, icon: 'play', pages: videoPages(channel, query) },
    { title: t.schedule, icon: 'clock', pages: schedule },
    { title: names.community, icon: 'users', pages: community },
    { title: t.statistics, icon: 'statistics', pages: statistics },
    { title: t.moneySection, icon: 'gem', pages: money },
    { title: t.settings, icon: 'gear', pages: settings },
  ];
}

export function sectionsOf(studio: Studio): Section[] {
  return allSections(studio).map((section) => ({
    ...section,
    pages: section.pages.filter((page) => maySee(studio.user, studio.channel, page.id)),
  }));
}

/** The page that the last part of a URL names. In 0.4, the videos were at `broadcasts`. */
export function pageOf(id: string): string {
  return id === 'broadcasts' ? 'videos' : id || 'studio';
}
