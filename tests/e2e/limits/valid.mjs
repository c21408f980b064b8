// A valid request for each route. In the tables, the first pattern that matches counts.
import { createHmac } from 'node:crypto';
import { until } from '../lib/cluster.mjs';
import { CAPTIONS, DEVICE, EVENT, newName, PASSWORD, Scene } from './scene.mjs';
import { SIGNING } from './site.mjs';
import { bodyLimit } from './stated.mjs';
import { textOf } from './texts.mjs';

export const lookUp = (table, text) => table.find(([pattern]) => pattern.test(text))?.[1];
const the = (thing) => (scene) => scene.get(thing);

async function delivery(s, path) {
  s.test ??= await s.site.must('POST', `${path}/test`);
  const finished = async () => {
    const { deliveries } = await s.site.must('GET', `${path}/deliveries`);
    return deliveries.every(({ state }) => state !== 'pending') && deliveries[0].id;
  };
  return until('a delivery', finished, undefined, 5);
}

async function recordedFile(s, member) {
  const path = `/internal/recordings/${s.name}/${await s.get('broadcast')}`;
  const { rows } = await s.site.must('GET', path);
  return new URLSearchParams(rows[0].query).get(member);
}

const TUS = {
  'tus-resumable': '1.0.0',
  'upload-length': String(bodyLimit({ file: 'upload', path: '' })),
  'upload-offset': '0',
  'content-type': 'application/offset+octet-stream',
};

/** A channel has only a few at a time. */
async function cancelUploads(s) {
  const path = `/api/channels/${await s.get('channel')}/uploads`;
  const { uploads } = await s.site.must('GET', path);
  const headers = { 'x-weir-secret': s.site.cluster.secret };
  for (const { upload } of uploads) {
    // A delayed probe may have deleted it meanwhile.
    await s.site.ways[0].send({ method: 'DELETE', path: `${path}/${upload}`, headers });
  }
  return path;
}

async function newUpload(s) {
  const headers = { ...TUS, 'x-weir-secret': s.site.cluster.secret };
  return (await s.site.must('POST', await cancelUploads(s), undefined, headers)).upload;
}

async function initNumber(s) {
  const path = `/hls/${s.name}/vod/${await s.get('broadcast')}/source.m3u8`;
  return /init-(\d+)/.exec((await s.site.ways[0].send({ method: 'GET', path })).text)[1];
}

/** One for each route, because the trial of the route that makes them uses up the site's rate. */
function userCode({ site }, use) {
  const start = () => site.must('POST', '/api/login/code', undefined, {});
  site.userCodes ??= {};
  site.userCodes[use] ??= until('a code', async () => (await start()).user_code, 120_000, 1000);
  return site.userCodes[use];
}

/** By "METHOD PATH WORD", for the parts of paths and for required members. */
const VALUES = [
  [/stage\/links\/ID ID$/, async (s) => (await s.get('stageLink')).id],
  [/stage\/\w+ link$/, async (s) => (await s.get('stageLink')).link],
  [/speakers\/ID.* ID$| speaker$/, async (s) => (await s.get('speaker')).id],
  [/stage\/leave key$/, async (s) => (await s.get('speaker')).key],
  [/ID\/broadcast channel$/, the('secondChannel')],
  [/members\/NAME NAME$/, the('member')],
  [/(memberships|ties\/group)\/ID ID$/, (s) => s.get('member').then(() => s.get('group'))],
  [/groups\/ID.* ID$/, the('group')],
  [/ties\/user\/NAME NAME$/, the('other')],
  [/ties\/channel\/NAME NAME$/, the('otherChannel')],
  [/ties\/user\/NAME answer$/, 'refused'],
  [/ties.* answer$/, 'accepted'],
  [/^DELETE .*invitations\/ID ID$/, async (s) => (await s.get('invitation')).id],
  [/invitations\/ID ID$| invitation$/, async (s) => (await s.get('invitation')).invitation],
  [/users\/NAME.* NAME$| (owner|user)$|(login|reset|export) name$/, the('user')],
  [/addresses\/NAME NAME$/, the('address')],
  [/ (NAME|channel|q)$/, the('channel')],
  [/pages\/ID ID$/, the('page')],
  [/signal key$/, () => 'expired'],
  [/positions\/ID ID$/, () => '0123456789abcdef'],
  [/positions\/ID \w+_ms$/, () => 1000],
  [/schedule.* ID$/, the('event')],
  [/reminders.* ID$/, the('reminder')],
  [/uploads.* ID$/, newUpload],
  [/collections\/ID.* ID$/, the('collection')],
  [/(bulk\/\w+|ID\/videos|pending) broadcasts$/, async (s) => [await s.get('broadcast')]],
  [/(chapters|imports) chapters$/, ['0:00 Start']],
  [/imports length$/, 1],
  [/imports metadata$/, 'title QQ=='],
  [/imports pending$|pending steps$/, ['audience']],
  [/emotes.* ID$/, the('emote')],
  [/alerts\/images.* ID$/, the('alertImage')],
  [/alerts\/sounds.* ID$/, the('alertSound')],
  [/artwork.* ID$/, the('artwork')],
  [/offer.* ID$/, the('locked')],
  [/tokens.* ID$/, the('spareToken')],
  [/push.* ID$/, the('device')],
  [/clips.* ID$| CLIP$/, the('clip')],
  [/^DELETE .*bans.* ID$/, the('banned')],
  [/(bans|roles).* ID$/, the('other')],
  [/^(POST|DELETE) .*trash.* ID$/, the('trashed')],
  [/restream.* ID$/, the('target')],
  [/admin\/webhooks.* ID$/, the('siteWebhook')],
  [/webhooks.* ID$/, the('webhook')],
  [/reports.* ID$/, the('report')],
  [/relays.* ID$/, the('relay')],
  [/whip.* ID$/, '00000001'.padEnd(40, 'a')],
  [/backups.* ID$/, '0123456789abcdef'],
  [/^PUT .*audience.* ID$/, 'live'],
  [/ (ID|broadcast)$/, the('broadcast')],
  [/ WORD$/, the('category')],
  [/ LANGUAGE$/, 'de'],
  [/cues start_ms$/, 1000],
  [/cues end_ms$/, 2000],
  [/chapters at_ms$/, 0],
  [/(details|imports) date$/, '1998-07-31'],
  [/ audio_track$/, 1],
  [/ QUALITY$/, 'source'],
  [/init-.* NUMBER$/, initNumber],
  [/back-.* (TIME|NUMBER)$/, 1], // the first segment can't move back
  [/ (NUMBER|PART|SECONDS)$/, 0],
  [/(login|export|\/me\S*) (password|old)$/, the('password')],
  [/ password$/, PASSWORD],
  [/reset\/confirm code$/, the('resetCode')],
  [/check user_code$/, (s) => userCode(s, 'check')],
  [/answer user_code$/, (s) => userCode(s, 'answer')],
  [/ approve$/, false], // any user can repeat a denial
  [/verify code$/, the('mailCode')],
  [/factor\/confirm code$/, the('factorCode')],
  [/factor code$/, the('recoveryCode')],
  [/overlay key$/, the('chatKey')],
  [/alerts key$/, the('alertsKey')],
  [/personal.ics code$/, the('feedCode')],
  [/ order$/, the('order')],
  [/subs\/refund of$/, the('grant')],
  [/ of$/, the('payment')],
  [
    /admin.* delivery$/,
    async (s) => delivery(s, `/api/admin/webhooks/${await s.get('siteWebhook')}`),
  ],
  [
    / delivery$/,
    async (s) => delivery(s, `/api/channels/${s.name}/webhooks/${await s.get('webhook')}`),
  ],
  [/internal\/recorded /, recordedFile],
  [/oembed url$/, (s) => `${s.site.node.innerHttps}/${s.name}`],
  [/proxy-check results$/, () => ({})],
  [/ url$/, (s) => s.url('http')],
  [/ endpoint$/, (s) => s.url('https')],
  [/pull address$/, (s) => s.url('http')],
  [/pull paused$/, true],
  [/ server$/, (s) => s.url('rtmp')],
  [/ public$/, () => `http://${newName()}.localhost`],
  [/ email$/, () => `${newName()}@example.org`],
  [/ (p256dh|auth|start|zone)$/, (s, member) => ({ ...DEVICE, ...EVENT })[member]],
  [/admin.* role$/, 'staff'],
  [/ role$/, 'vip'],
  [/ languages?$/, 'de'],
  [/ holidays$/, ['2090-04-10/2090-04-21 Easter']],
  [/ ladder$/, ''],
  [/ audience$/, 'password'],
  [/ private$/, false],
  [/history enabled$/, true],
  [/ (renews|clips|channels)$/, true],
  [/ stage$/, 'confirmed'],
  [/ mode$/, 'hls'],
  [/ currency$/, 'usd'],
  [/ tier$|payouts minor$|cut seconds$/, 1],
  [/ seconds$/, 5],
  [/ minor$/, 500],
  [/./, newName],
];

/** Optional members without which a request fails, or does nothing. */
const ALSO_SENT = [
  [/^POST .*imports$/, ['source']],
  [/ID\/details$/, ['date']],
  [/LANGUAGE\/cues$/, ['start_ms', 'end_ms']],
  [/bulk\/audience$/, ['password']],
  [/^POST .*admin\/groups$/, ['owner']],
  [/signup$|^P.*NAME\/audience|^(POST|PUT|DELETE) \/api\/me(\/payout|\/email)?$/, ['password']],
  [/^POST \/api\/me\/(oidc|factor|factor\/recovery)$/, ['password']],
  [/me\/password$/, ['old']],
  [/^DELETE \/api\/me\/factor$/, ['code']],
  [/^POST .*(clips|cut)$/, ['broadcast', 'seconds']],
  [/^POST .*restream$/, ['key']],
  [/^PUT .*pull$/, ['address', 'paused']],
  [/\/subscribe$/, ['tier']],
  [/^PUT .*goal$/, ['title', 'minor']],
  [/^PUT .*storage$/, ['clips']],
  [/^PUT .*subscriptions/, ['renews']],
  [/internal\/recorded$/, ['channel', 'node0']],
];

/** What must exist, beside the things that the request names. */
const NEEDED = [
  [/me\/groups$/, 'channel'],
  [/factor\/recovery$|admin.*factor$/, 'recoveryCode'],
  [
    /^(POST|PUT|DELETE) \/api\/(logout|me|me\/(tokens|pass|oidc|password|email|factor|payout))$/,
    'login',
  ],
  [/^GET \/api\/me\/payout$|me\/login-code/, 'login'],
  [/^(GET|DELETE) .*picture$/, 'picture'],
  [/^(GET|DELETE) .*logo(\/wide)?$/, 'logo'],
  [/^(GET|DELETE) .*site\/cover$/, 'cover'],
  [/^DELETE .*shown-name$/, 'shownName'],
  [/^GET .*ID\/(export|video.mp4)$/, 'export'],
  [/trash\/channels\/NAME/, 'trashedChannel'],
  [/messages$/, 'deletedUser'],
  [/subscriptions\/NAME|payouts$/, 'payment'],
  [/^POST \/api\/admin\/webhooks$/, 'noSiteWebhooks'],
  [/\/end$/, 'live'],
  [/\/stage(\/appearances)?$/, 'speaker'],
  [/NAME\/captions$/, 'cue'],
  [/captions\/LANGUAGE(\/cues)?$|\/transcript$/, 'captions'],
  [/^PUT .*ID\/(title|details|chapters)$/, 'finished'],
];

/** The answers of handlers that can refuse even a valid request on this site. */
export const REFUSALS = [
  [/^POST \/api\/unsubscribe$/, 400], // needs the code of a notification
  [/login\/code$/, 429], // after 250
  [/code\/poll$/, 400], // needs a device's secret
  [/oidc\/logout$/, 400], // needs a token of the provider
  [/reports\/anonymous$/, 429], // after 60; the members are checked before
  [/^POST \/whip$/, 400], // the offer reaches its parser, but has no track
  [/api\/whip/, 404], // so there is no session
  [/^DELETE .*ID\/chapters$/, 404], // the first request removes the only chapter
  [/ID\/original$/, 404], // needs a conversion with a loss
  [/^POST .*transcriptions?$/, 409], // needs a speech server
  [/weir-join$/, 403], // needs an invitation
  [/weir-domain$/, 404], // needs a running `weir domain move`
  [/acme-challenge/, 404], // needs an order of a certificate
  [/relay\/rights$/, 400], // a padded body is no list of tickets
  [/relay\/playback$/, 400], // nor does it have sums
  [/relay\/(control|commands|rooms)$/, 426], // the node fuzzer speaks these links
  [/admin\/restore/, 409], // needs a restored cluster
  [/NAME\/payment$/, 503], // the test provider has no page for cards
];

const SDP_TYPES = { sdp: 'application/sdp', sdpfrag: 'application/trickle-ice-sdpfrag' };

const WEBSOCKET = {
  connection: 'Upgrade',
  upgrade: 'websocket',
  'sec-websocket-version': '13',
  'sec-websocket-key': Buffer.alloc(16).toString('base64'),
};

export const isWebSocket = (route) => /^\/chat$|\.ws$/.test(route.path);
export const needsSecret = (route) => /^\/(internal|metrics|api\/admin\/restore)/.test(route.path);

/** These change their scene, so they can't use the one that all other GETs share. */
export const needsOwnScene = (route) =>
  route.method !== 'GET' || /personal.ics|addresses|offer|payout$|admin\/webhooks/.test(route.path);

async function valuesOf(route, scene, words) {
  const values = {};
  for (const word of words) {
    const value = lookUp(VALUES, `${route.name} ${word}`);
    values[word] = typeof value === 'function' ? await value(scene, word) : value;
  }
  return values;
}

function fileOf({ file }, site) {
  if (file === 'picture') return site.picture;
  if (file === 'sound') return site.sound;
  if (file in SDP_TYPES) return Buffer.from('v=0\r\n');
  if (file === 'captions') return CAPTIONS;
  if (file === 'markdown') return Buffer.from(textOf(100));
  if (file === 'bytes') return Buffer.from(`${'0'.repeat(16)} ticket\n`);
  const report = { target: 'folder', copied: {} };
  return Buffer.from(
    JSON.stringify(file === 'the report' ? report : { id: 'evt_1', type: 'ping' }),
  );
}

export function stripeSignature(body) {
  const time = Math.floor(Date.now() / 1000);
  return `t=${time},v1=${createHmac('sha256', SIGNING).update(`${time}.${body}`).digest('hex')}`;
}

async function credentialsOf(route, scene, way) {
  if (needsSecret(route)) return { 'x-weir-secret': scene.site.cluster.secret };
  if (route.file === 'sdp') return { authorization: `Bearer ${await scene.get('key')}` };
  if (route.right === 'relay') {
    const { token } = scene.site.relay;
    return { 'x-weir-relay': token, 'x-weir-relay-link': token };
  }
  if (route.right === 'staff' || route.right === 'operator') {
    const owner = /webhooks|groups/.test(route.path) ? scene : scene.site; // they have a rate limit
    owner.operator ??= new Scene(scene.site);
    await owner.operator.get('operator');
    return owner.operator.credentials(way);
  }
  const isVisitor = route.right === 'anyone' && !/validate$|ticket$/.test(route.path);
  return isVisitor ? {} : scene.credentials(way);
}

export async function validRequest(route, scene, way) {
  const needed = lookUp(NEEDED, route.name);
  if (needed) await scene.get(needed);
  const parts = await valuesOf(route, scene, route.parts);
  for (const word of route.parts) parts[word] = encodeURIComponent(parts[word]);
  const request = { method: route.method, path: route.path, parts, query: {} };
  const members = [...route.required, ...(lookUp(ALSO_SENT, route.name) ?? [])];
  request[route.place] = await valuesOf(route, scene, members);
  if (route.file) request.body = fileOf(route, scene.site);
  if (route.file === 'list') request.body = Buffer.from(await scene.get('user'));
  request.headers = await credentialsOf(route, scene, way);
  if (route.file in SDP_TYPES) request.headers['content-type'] = SDP_TYPES[route.file];
  if (/^POST .*(uploads|imports)$/.test(route.name)) await cancelUploads(scene);
  if (route.path.includes('/uploads')) request.headers = { ...request.headers, ...TUS };
  if (isWebSocket(route)) Object.assign(request.headers, WEBSOCKET);
  if (route.path.endsWith('stripe'))
    request.headers['stripe-signature'] = stripeSignature(request.body);
  return request;
}
