// A real channel whose texts are markers, and the comparison of what people find with its model.
import { createHash } from 'node:crypto';
import { sleep } from '../../../lib/cluster.mjs';
import { Channel } from '../channel.mjs';
import { MEMBERS, OWNER, READERS, TextModel } from './model.mjs';
import { markersIn, Reader } from './readers.mjs';

/** It only ends an endless wait. */
const SETTLING_MS = 60_000;

const markersOf = (pairs) => new Set(pairs.map(({ marker }) => marker));

/** The channel's activity shows them its earlier titles. */
const TEAM = [OWNER, 'moderator'];

/** One member tries the routes of all rights. */
function rightsOf(reader) {
  if (reader === 'pupil') return undefined;
  if (TEAM.includes(reader)) {
    return ['anyone', 'user', 'vip', 'moderator', 'editor', 'owner'];
  }
  return MEMBERS.includes(reader) ? ['anyone', 'user'] : ['anyone'];
}

export class TextChannel extends Channel {
  model = new TextModel();
  /** What each marker stands for. */
  meanings = new Map();
  readers = READERS.map((name) => new Reader(name, rightsOf(name)));
  /** By reader, the markers that it could ever read, and that it could since `expectMessages`. */
  ever = new Map(READERS.map((name) => [name, new Set()]));
  lately = new Map(READERS.map((name) => [name, new Set()]));
  /** Each has a `reader`, a `name`, and `texts()`: all that it has got so far. */
  inboxes = [];
  faults = new Map();
  /** All titles and categories that the channel has had. */
  titles = new Set();

  /** `site` has the `cluster`, its `routes`, a `mailbox`, and a `receiver` of webhooks. */
  static async open(site, name) {
    const channel = Object.assign(await this.create(site.cluster, name), { site });
    for (const user of [OWNER, ...MEMBERS]) await channel.logIn(user);
    for (const user of MEMBERS) await channel.follow(user);
    for (const format of ['discord', 'slack', 'json']) await channel.addWebhook(format);
    return channel;
  }

  reader(name) {
    return this.readers.find((one) => one.name === name);
  }

  async logIn(user) {
    const path = `/api/admin/users/${this.nameOf(user)}/tokens`;
    const { token } = await this.cluster.create(path, { scopes: ['session'] });
    this.tokens[user] = this.reader(user).token = token;
  }

  async follow(user) {
    const { mailbox } = this.site;
    const email = `${this.nameOf(user)}@example.org`;
    const must = async (...request) => {
      const { status, bytes } = await this.ask(user, ...request);
      if (status >= 300) throw new Error(`${request[1]}: ${bytes}`);
    };
    await must('POST', '/api/me/email', { email });
    await must('POST', '/api/verify', { code: await mailbox.code(email, 'verify') });
    await must('PUT', '/api/me/notifications', { live_email: true });
    await must('PUT', '/follow');
    const texts = () =>
      mailbox.mails.filter(({ to }) => to.includes(email)).map(({ text }) => text);
    this.inboxes.push({ reader: user, name: 'a mail', texts, checked: 0 });
  }

  /** Chat services are public places. A program belongs to the owner. */
  async addWebhook(format) {
    const post = (path, body) => this.must('POST', path, body);
    const hook = await this.site.receiver.register(post, '/webhooks', { format });
    const texts = () => hook.requests.map(({ body }) => body);
    const reader = format === 'json' ? OWNER : 'visitor';
    this.inboxes.push({ reader, name: `a webhook for ${format}`, texts, checked: 0 });
  }

  newMarker(meaning) {
    const hash = createHash('sha256').update(`${this.name}/${this.meanings.size}`).digest();
    const marker = `zq${String.fromCharCode(...hash.subarray(0, 10).map((n) => 97 + (n % 16)))}`;
    this.meanings.set(marker, meaning);
    return marker;
  }

  // --- Tickets ---

  async ticketOfPasswords() {
    const { channelAudience, liveAudience } = this.model;
    let ticket;
    for (const [{ password }, broadcast] of [[channelAudience], [liveAudience, 'live']]) {
      if (!password) continue;
      const path = `/ticket${ticket ? `?ticket=${ticket}` : ''}`;
      ticket = (await this.ask('visitor', 'POST', path, { password, broadcast })).ticket ?? ticket;
    }
    return ticket;
  }

  async renewTickets() {
    const sign = async (body) => (await this.must('POST', '/addresses', body)).ticket;
    const video = this.model.linkedVideo;
    this.reader('passwords').ticket = await this.ticketOfPasswords();
    this.reader('channelLink').ticket = await sign({});
    this.reader('videoLink').ticket = video && (await sign({ broadcast: video.id }));
  }

  // --- The comparison ---

  note(reader, verb, marker, place) {
    const fault = `${reader} ${verb} the ${this.meanings.get(marker)} (${marker})`;
    if (!this.faults.has(fault))
      this.faults.set(fault, `${place}, in comparison ${this.comparisons}`);
  }

  /** Deleted items keep their URLs. Other sequences have markers of their own. */
  async find(reader, node, allowed) {
    const ids = (kind) =>
      this.model.items
        .filter((one) => one.id && one.kind === (kind ?? one.kind))
        .map(({ id }) => id);
    const mayBeInVideo = (marker) => /^title|of an upload$/.test(this.meanings.get(marker));
    const scene = { name: this.name, group: this.group, origin: node.inner, ids, mayBeInVideo };
    const hidden = [...this.meanings.keys()].filter((marker) => !allowed.has(marker));
    const found = await reader.find(node, this.site.routes, scene, hidden);
    return [...found].filter(([marker]) => this.meanings.has(marker));
  }

  /** Returns the markers to which no single result with a passage leads. */
  async lacksPassages(reader, node, markers) {
    const results = await reader.searchPassages(node, this.name, markers);
    const leadsToIt = ({ marker, status, text }) => {
      const { total, broadcasts } = status === 200 ? JSON.parse(text) : {};
      return total === 1 && broadcasts[0].passages?.[0].text === marker;
    };
    return results.filter((result) => !leadsToIt(result)).map(({ marker }) => marker);
  }

  /** An index may lag for a moment, but no search may show that for chapters and captions. */
  mayLag(marker, url) {
    return !url.includes('passages=1') || !/chapter|caption/.test(this.meanings.get(marker));
  }

  /** Nothing may ever show a text to a new reader. */
  async check(reader, node, { allowed, owed, searchable, lost }) {
    const endMs = Date.now() + SETTLING_MS;
    for (;;) {
      const found = await this.find(reader, node, allowed);
      const leaked = found.filter(([marker]) => !allowed.has(marker));
      const lacking = owed.filter((marker) => !found.some(([one]) => one === marker));
      const unfound = await this.lacksPassages(reader, node, searchable);
      const isLasting = ([marker, url]) => !lost.has(marker) || !this.mayLag(marker, url);
      const isFinal = this.faults.size > 0 || leaked.some(isLasting);
      if (leaked.length + lacking.length + unfound.length === 0) return;
      if (isFinal || Date.now() > endMs) {
        for (const [marker, url] of leaked) this.note(reader.name, 'reads', marker, `at ${url}`);
        for (const marker of lacking) this.note(reader.name, 'lacks', marker, 'everywhere');
        for (const marker of unfound) this.note(reader.name, 'lacks', marker, 'in the search');
        return;
      }
      await sleep(500);
    }
  }

  /** A message may have what its reader could read at any time since this call. */
  expectMessages() {
    this.checkMessages();
    for (const name of READERS) this.lately.set(name, markersOf(this.model.readableBy(name)));
  }

  checkMessages() {
    for (const inbox of this.inboxes) {
      const texts = inbox.texts();
      for (const marker of markersIn(texts.slice(inbox.checked).join(' '))) {
        inbox.hasHadMarker = true;
        if (this.lately.get(inbox.reader).has(marker)) continue;
        this.note(inbox.reader, 'gets', marker, `in ${inbox.name}`);
      }
      inbox.checked = texts.length;
    }
  }

  async compare() {
    this.comparisons++;
    for (const marker of Object.values(this.model.live.texts)) this.titles.add(marker);
    await this.renewTickets();
    for (const reader of this.readers) {
      const { name } = reader;
      const [readable, lost] = [markersOf(this.model.readableBy(name)), this.ever.get(name)];
      for (const marker of readable) {
        lost.add(marker);
        this.lately.get(name).add(marker);
      }
      const lacksProof = !reader.token && !reader.ticket && name !== 'visitor';
      if (lacksProof) continue;
      const allowed = TEAM.includes(name) ? lost : readable;
      const [owed, searchable] = [this.model.owedTo(name), this.model.searchableBy(name)];
      await this.check(reader, this.node, { allowed, owed, searchable, lost });
    }
    this.checkMessages();
  }

  // --- Restores ---

  /** Notes the state to which the site will be restored. */
  rememberState() {
    const { model } = this;
    const stateOf = ({ name, ticket }) => {
      const titles = TEAM.includes(name) ? [...this.titles] : [];
      const activity = titles.map((marker) => ({ marker }));
      return { ticket, readable: [...model.readableBy(name), ...activity] };
    };
    const owed = model.owedTo(OWNER).filter((marker) => marker !== model.about.texts.goal);
    const searchable = model.searchableBy(OWNER);
    this.earlier = {
      owed,
      searchable,
      readers: new Map(this.readers.map((one) => [one, stateOf(one)])),
    };
  }

  /** Nobody reads more than at that time, and nobody reads what was removed since. */
  async compareRestored(node) {
    const { about, removed } = this.model;
    const remains = ({ item, marker }) => !removed.has(item) && !removed.has(marker);
    this.comparisons++;
    for (const [reader, { ticket, readable }] of this.earlier.readers) {
      const allowed = markersOf(readable.filter(remains));
      const ofOwner = (markers) =>
        markers.filter((one) => reader.name === OWNER && allowed.has(one));
      const [owed, searchable] = [ofOwner(this.earlier.owed), ofOwner(this.earlier.searchable)];
      if (this.model.passes(reader.name)) allowed.add(about.texts.goal); // the ledger has no undo
      reader.ticket = ticket;
      await this.check(reader, node, {
        allowed,
        owed,
        searchable,
        lost: this.ever.get(reader.name),
      });
    }
  }
}
