// A user with a channel of the same name, and the things that requests refer to. Each is made when
// it is first needed. Names and texts are as long as they can be.
import { createECDH, randomBytes } from 'node:crypto';
import { Child } from '../lib/child.mjs';
import { until } from '../lib/cluster.mjs';
import { publish } from '../lib/stream.mjs';
import { totp } from '../lib/totp.mjs';
import { picture } from '../lib/room.mjs';
import { characters, textOf } from './texts.mjs';

export const PASSWORD = 'correct horse battery';
export const EVENT = { start: `${new Date().getFullYear() + 1}-03-01T19:00`, zone: 'Asia/Tokyo' };
export const CAPTIONS = Buffer.from('WEBVTT\n\n00:00.100 --> 00:00.900\nHello\n\nNOTE ');
export const DEVICE = {
  p256dh: createECDH('prime256v1').generateKeys('base64url'),
  auth: randomBytes(16).toString('base64url'),
};
export const newName = () => textOf(25);
const title = (length) => textOf(length, '😀', characters);

async function newUser(s, name) {
  await s.admin('POST', '/users', { name });
  return name;
}

async function streamUrl(s) {
  return `${s.site.node.rtmp}/${(await s.inChannel('POST', '/key')).stream_key}`;
}

function newestBroadcast(s, isWanted) {
  const find = async () => (await s.inChannel('GET', '/broadcasts')).broadcasts.find(isWanted);
  return until('a broadcast', async () => (await find())?.broadcast, undefined, 20);
}

/** Those that take a process or a password hash. */
const COSTLY = {
  async password(s) {
    await s.admin('POST', `/users/${await s.get('user')}/password`, { password: PASSWORD });
    return PASSWORD;
  },
  async login(s) {
    const body = { name: s.name, password: await s.get('password') };
    const { headers } = await s.site.must('POST', '/api/login', body, {});
    return headers['set-cookie'][0].split(';')[0];
  },
  async broadcast(s) {
    const args = ['-f', 'flv', '-i', '-', '-c', 'copy', '-f', 'flv', await streamUrl(s)];
    new Child('ffmpeg', args, { stdio: 'pipe' }).stdin.end(s.site.video);
    return newestBroadcast(s, ({ live }) => !live);
  },
  async locked(s) {
    const id = await s.get('broadcast');
    await s.inChannel('PUT', '/settings', { paywall_preview: true });
    await s.inChannel('PUT', `/audience/${id}`, { audience: 'subscribers' });
    return id;
  },
  async live(s) {
    s.stream = publish(await streamUrl(s), undefined, 'testsrc2=size=64x64:rate=15');
    s.site.streams.push(s.stream);
    return newestBroadcast(s, ({ live }) => live);
  },
  async emote(s) {
    const name = textOf(20);
    await s.inChannel('PUT', `/emotes/${name}`, s.site.picture);
    return name;
  },
  artwork: (s) => s.inChannel('PUT', '/artwork/banner', s.site.picture).then(() => 'banner'),
  alertImage: (s) => s.inChannel('PUT', '/alerts/images/tip', s.site.picture).then(() => 'tip'),
  alertSound: (s) => s.inChannel('PUT', '/alerts/sounds/tip', s.site.sound).then(() => 'tip'),
  picture: (s) => s.asUser('PUT', '/api/me/picture', s.site.picture),
  logo: (s) => s.admin('PUT', '/site/logo', picture(1, '128x32')),
  cover: (s) => s.admin('PUT', '/site/cover', s.site.picture),
};

const THINGS = {
  ...COSTLY,
  user: (s) => newUser(s, s.name),
  other: (s) => newUser(s, newName()),
  async token(s) {
    const body = { name: textOf(64, '"'), scopes: ['chat', 'channel', 'account', 'admin'] };
    return (await s.admin('POST', `/users/${await s.get('user')}/tokens`, body)).token;
  },
  spareToken: async (s) => (await s.admin('POST', `/users/${await s.get('user')}/tokens`)).id,
  operator: async (s) => s.admin('PUT', `/users/${await s.get('user')}/role`, { role: 'operator' }),
  async channel(s) {
    const body = { name: s.name, owner: await s.get('user'), title: title(140) };
    return (await s.admin('POST', '/channels', body)).name;
  },
  async otherChannel(s) {
    return (await s.admin('POST', '/channels', { name: newName(), owner: await s.get('other') }))
      .name;
  },
  async group(s) {
    return (await s.admin('POST', '/groups', { name: title(60), owner: await s.get('user') })).id;
  },
  async member(s) {
    await s.admin('POST', `/groups/${await s.get('group')}/members`, Buffer.from(s.name));
    return s.name;
  },
  invitation: async (s) => s.admin('POST', `/groups/${await s.get('group')}/invitations`),
  async category(s) {
    const tags = Array.from({ length: 10 }, newName);
    const body = { category: textOf(64, '"'), description: textOf(1000, '"'), tags };
    return (await s.inChannel('POST', '', body)).category;
  },
  shownName: (s) => s.asUser('PUT', '/api/me/shown-name', { shown_name: textOf(32) }),
  async address(s) {
    const address = newName();
    await s.inChannel('PUT', '/address', { address });
    return address;
  },
  page: (s) => s.admin('PUT', '/site/pages/rules', Buffer.from(textOf(100))).then(() => 'rules'),
  async clip(s) {
    const body = { title: title(100), broadcast: await s.get('broadcast'), seconds: 5 };
    return (await s.asUser('POST', `/api/channels/${s.name}/clips`, body)).clip;
  },
  async collection(s) {
    const broadcasts = [await s.get('broadcast')];
    await s.get('finished');
    const { collection } = await s.inChannel('POST', '/collections', { title: title(140) });
    await s.inChannel('POST', `/collections/${collection}/videos`, { broadcasts });
    return collection;
  },
  async finished(s) {
    const path = `/broadcasts/${await s.get('broadcast')}/title`;
    await until('its end', () => s.inChannel('PUT', path, { title: title(140) }));
  },
  async cue(s) {
    await s.get('live');
    await until('its video', () => s.inChannel('POST', '/captions', { language: 'de', text: '' }));
  },
  async captions(s) {
    const path = `/broadcasts/${await s.get('broadcast')}/captions/de`;
    await until('its end', () => s.inChannel('PUT', path, CAPTIONS));
  },
  export: async (s) => s.inChannel('POST', `/broadcasts/${await s.get('broadcast')}/export`),
  async trashed(s) {
    await s.asUser('PUT', `/api/channels/${s.name}/trash/${await s.get('broadcast')}`);
    return s.get('broadcast');
  },
  trashedChannel: async (s) => s.admin('DELETE', `/channels/${await s.get('channel')}`),
  deletedUser: async (s) => s.admin('DELETE', `/users/${await s.get('user')}`),
  async banned(s) {
    await s.inChannel('PUT', `/bans/${await s.get('other')}`, { reason: textOf(500, '"') });
    return s.get('other');
  },
  async event(s) {
    const body = { ...EVENT, title: title(100), description: title(500), weekly: true };
    return (await s.inChannel('POST', '/schedule', body)).id;
  },
  async reminder(s) {
    await s.asUser('PUT', `/api/channels/${s.name}/schedule/${await s.get('event')}/reminder`);
    return s.get('event');
  },
  async feedCode(s) {
    await s.inChannel('PUT', '/audience', { audience: 'users' });
    await s.get('login');
    const { url } = await s.asUser('GET', `/api/channels/${s.name}/calendar`);
    return new URL(url).searchParams.get('code');
  },
  chatKey: async (s) => (await s.inChannel('POST', '/alerts/address', {})).chat_key,
  alertsKey: async (s) => (await s.inChannel('POST', '/alerts/address', {})).key,
  key: async (s) => (await s.inChannel('POST', '/key')).stream_key,
  stage: (s) => s.inChannel('PATCH', '/stage', { open: true }),
  async stageLink(s) {
    await s.get('stage');
    const { id, url } = await s.inChannel('POST', '/stage/links', {});
    return { id, link: new URL(url).hash.slice(1) };
  },
  /** The channel's owner, on their own stage. */
  async speaker(s) {
    const body = { link: (await s.get('stageLink')).link, name: title(32) };
    const speaker = await s.asUser('POST', `/api/channels/${s.name}/stage/speakers`, body);
    const change = { state: 'on_air', may_broadcast: true };
    await s.inChannel('PATCH', `/stage/speakers/${speaker.id}`, change);
    return speaker;
  },
  async secondChannel(s) {
    return (await s.admin('POST', '/channels', { name: newName(), owner: await s.get('user') }))
      .name;
  },
  async target(s) {
    await s.inChannel('POST', '/restream', { server: s.url('rtmp'), key: 'key' });
    return (await s.inChannel('GET', '/restream')).targets[0].id;
  },
  webhook: async (s) => (await s.inChannel('POST', '/webhooks', { url: s.url('http') })).id,
  async noSiteWebhooks(s) {
    const { webhooks } = await s.admin('GET', '/webhooks');
    for (const { id } of webhooks) await s.admin('DELETE', `/webhooks/${id}`);
  },
  async siteWebhook(s) {
    await s.get('noSiteWebhooks');
    return (await s.admin('POST', '/webhooks', { url: s.url('http') })).id;
  },
  async device(s) {
    return (await s.asUser('POST', '/api/me/push', { ...DEVICE, endpoint: s.url('https') })).id;
  },
  async report(s) {
    await s.asUser('POST', '/api/reports', { channel: await s.get('channel'), reason: 'spam' });
    return (await s.admin('GET', '/reports')).reports[0].id;
  },
  async relay(s) {
    const name = textOf(32);
    await s.admin('POST', '/relays', { name, public: `http://${name}.localhost` });
    return name;
  },
  async order(s) {
    const path = `/api/channels/${await s.get('channel')}/subscribe`;
    const { location } = await s.asUser('POST', path, { tier: 1, key: textOf(64) });
    return location.split('order=')[1];
  },
  async payment(s) {
    await s.site.must('GET', `/api/payments/test?order=${await s.get('order')}`);
    return (await s.admin('GET', `/payments?channel=${s.name}`)).payments[0].key;
  },
  async grant(s) {
    const key = textOf(128);
    await s.admin('POST', '/subs', { user: s.name, channel: await s.get('channel'), key });
    return key;
  },
  async resetCode(s) {
    const answer = await s.admin('POST', `/users/${await s.get('user')}/reset`);
    return /code=([^"]+)/.exec(JSON.stringify(answer))[1];
  },
  async mailCode(s) {
    const email = `${s.name}@example.org`;
    await s.get('login');
    await s.asUser('POST', '/api/me/email', { email, password: PASSWORD });
    return s.site.mailbox.code(email, 'verify');
  },
  async factorCode(s) {
    await s.get('login');
    const { secret } = await s.asUser('POST', '/api/me/factor', { password: PASSWORD });
    return totp(secret, Date.now());
  },
  async recoveryCode(s) {
    const body = { code: await s.get('factorCode') };
    return Object.values(await s.asUser('POST', '/api/me/factor/confirm', body)).find(
      Array.isArray,
    )[0];
  },
};

export class Scene {
  name = newName();
  things = new Map();

  constructor(site) {
    this.site = site;
  }

  get(thing) {
    if (!this.things.has(thing)) this.things.set(thing, THINGS[thing](this));
    return this.things.get(thing);
  }

  get isCostly() {
    return Object.keys(COSTLY).some((thing) => this.things.has(thing));
  }

  /** A new address at the site's stand-in for other servers. */
  url(scheme, length = 60) {
    const start = `${scheme}://${this.site.receiver}/`;
    return start + textOf(length - start.length);
  }

  /** The user's log-in if there is one, and else a token. */
  async credentials(way = this.site.ways[0]) {
    if (!this.things.has('login')) return { authorization: `Bearer ${await this.get('token')}` };
    return { cookie: await this.get('login'), origin: way.url.origin };
  }

  async asUser(method, path, body) {
    return this.site.must(method, path, body, await this.credentials());
  }

  admin(method, path, body) {
    return this.site.must(method, `/api/admin${path}`, body);
  }

  async inChannel(method, path, body) {
    return this.site.must(method, `/api/channels/${await this.get('channel')}${path}`, body);
  }
}
