// What the requests name and send. The objects are those of tests/golden/released. Owners' routes
// change the channel after_stage, and operators' routes before_stage.
import type { Run, Value } from './run.mts';

function tableOf(run: Run, route: string): [RegExp, Value][] {
  const { secrets } = run.data;
  const age = route.includes('/admin/') ? 'before' : 'after';
  const stored = secrets[age];
  return [
    [/(\/admin\/.*|\/metrics) WHO$/, 'operator'],
    [/(\/(follow|subscribe|tip|reports)|subscriptions.*) WHO$/, 'after_patron'],
    [/^DELETE \/api\/me WHO$/, 'yuki'],
    [/logout WHO$/, 'vera'],
    [/me\/password WHO$/, 'sam'],
    [/validate WHO$/, 'bot'],
    [/^GET .*\}\/export WHO$/, 'mara'],
    [/ WHO$/, 'after_host'],
    // Parts of paths
    [/members\/\{name\} \{name\}$/, 'teo'],
    [/(groups|collections|invitations|memberships)\/\{id\}.* \{id\}$/, 'LAST_ID'],
    [/^GET \/api\/users.* \{name\}$/, 'mara'],
    [/admin\/users\/\{name\}\/factor \{name\}$/, 'early_factor'],
    [/admin\/users\/\{name\}\/(picture|shown-name|payout) \{name\}$/, 'before_host'],
    [/admin\/users.* \{name\}$/, 'before_stranger'],
    [/api\/addresses.* \{name\}$/, 'after_first'],
    [/^POST .*trash\/channels.* \{name\}$/, 'early_trashed'],
    [/^DELETE .*(trash|admin)\/channels\/\{name\} \{name\}$/, 'before_unlisted'],
    [/(ticket|addresses) \{name\}$|^PUT .*audience \{name\}$/, 'after_locked'],
    [/personal.ics \{name\}$/, stored['personal feed'].split('/')[3]],
    [/pull \{name\}$/, `${age}_camera`],
    [/^GET .*(export|\{id\}\/video.mp4) \{name\}$/, 'mara'],
    [/^GET .*(export|\{id\}\/video.mp4) \{id\}$/, '339993211bf73787'],
    [/ (\{name\}|channel)$/, `${age}_stage`],
    [/(tokens|restream|admin\/webhooks|reports)\/.* \{id\}$/, 'LAST_ID'],
    [/pages.* \{id\}$/, 'rules'],
    [/(schedule|reminders).* \{id\}$/, stored.event],
    [/uploads.* \{id\}$/, stored.uploads.unfinished],
    [/emotes.* \{id\}$/, 'splash'],
    [/artwork.* \{id\}$/, 'banner'],
    [/clips.* \{id\}$| \{clip\}$/, stored.clip],
    [/bans.* \{id\}$/, 'rex'],
    [/roles.* \{id\}$| (user|owner)$|(login|reset) name$/, 'teo'],
    [/webhooks.* \{id\}$/, stored.webhooks.up],
    [/relays.* \{id\}$/, 'early-relay'],
    [
      /(trash\/.*|^DELETE .*broadcasts\/\{id\}|^PUT .*audience.*) \{id\}$/,
      stored.uploads.published,
    ],
    [/ (\{id\}|broadcast)$/, stored.broadcast],
    [/ \{?languages?\}?$/, 'de'],
    [/ \{quality\}$/, 'source'],
    [/ \{\w+\}$/, 0],
    // Fields
    [/^POST \/api\/export name$/, 'after_host'],
    [/ broadcasts$/, [stored.uploads.published]],
    [/ chapters$/, ['0:00 Start']],
    [/memberships invitation$/, run.lastIds.get('/api/invitations') ?? ''],
    [/ holidays$/, []],
    [/ (at_ms|position_ms)$/, 0],
    [/ duration_ms$/, 600_000],
    [/login password$/, secrets.passwords.teo],
    [/ticket password$/, 'after river password'],
    [/^DELETE \/api\/me password$/, secrets.passwords.yuki],
    [/ old$/, secrets.passwords.sam],
    [/ password$/, secrets.passwords.after_host],
    [/ invitation$/, secrets['open invitation']],
    [/ delivery$/, stored.delivered[0]],
    [/subscribe key$/, 'subscription1234567890'],
    [/tip key$/, 'tip12345678901234567890'],
    [/personal.ics code$/, stored['personal feed'].split('code=')[1]],
    [/ q$/, 'Boats'],
    [/oembed url$/, `${run.node.inner}/mara`],
    [/ public$/, `http://${run.data.option('webhooks.hosts')}`],
    [/ url$|pull address$/, `http://${run.data.option('webhooks.hosts')}/compared`],
    [/ server$/, `rtmp://${run.data.option('restream.hosts')}/live`],
    [/ email$/, 'compared@example.org'],
    [/ start$/, '2027-06-01T19:00'],
    [/ zone$/, 'Asia/Tokyo'],
    [/admin.* role$/, 'staff'],
    [/ role$/, 'vip'],
    [/ ladder$/, ''],
    [/ audience$/, 'users'],
    [/ private$/, false],
    [/ (consent|paused|clips|renews)$/, true],
    [/ mode$/, 'hls'],
    [/ currency$/, 'eur'],
    [/ tier$|payouts minor$|cut seconds$/, 1],
    [/ seconds$/, 5],
    [/ minor$/, 500],
    [/subs\/refund of$/, 'new_before_subs'],
    [/./, `new_${age}_${/\w*$/.exec(route)?.[0]}`],
  ];
}

/** `word` is a field, a {part} of the path, or WHO for the user. The first matching row counts. */
export function valueOf(run: Run, route: string, word: string) {
  return tableOf(run, route).find(([pattern]) => pattern.test(`${route} ${word}`))?.[1];
}

/** Optional fields without which a request fails, or does nothing. */
export const ALSO_SENT: [RegExp, string[]][] = [
  [/signup$/, ['password', 'invitation', 'consent']],
  [/ticket$|\/api\/me(\/(payout|email|oidc|factor.*))?$/, ['password']],
  [/me\/password$/, ['old']],
  [/(clips|cut)$/, ['broadcast', 'seconds']],
  [/restream$/, ['key']],
  [/pull$/, ['address', 'paused']],
  [/details$|collections\/\{id\}$/, ['title']],
  [/goal$/, ['title', 'minor']],
  [/storage$/, ['clips']],
  [/subscriptions/, ['renews']],
  [/^POST .*channels\/\{name\}$/, ['title']],
];

/** These remove what other requests need, so they come last, in this order. */
export const LAST_WRITES = [
  /^DELETE |^PUT .*audience$/,
  /suspension$|cut$/,
  /^DELETE .*(broadcasts|relays)\/\{id\}$/,
  /^DELETE \/api\/admin\/(users|channels)\/\{name\}$/,
  /^DELETE .*(messages|trash\/channels\/\{name\})$|bulk\/delete$/,
  /^DELETE .*(groups|collections)\/\{id\}$/,
];
