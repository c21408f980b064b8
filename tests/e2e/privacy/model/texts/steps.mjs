// Random steps that write texts or change their readers, in the real channel and in its model.
import { Chat } from '../../../lib/chat.mjs';
import { until } from '../../../lib/cluster.mjs';
import { BLANK, INPUTS } from '../inputs.mjs';
import { Sequence } from '../sequence.mjs';
import { CHANNEL_PASSWORD, GROUP, GUEST, isWithin, MEMBERS, OWNER, PUBLIC } from './model.mjs';
import { SUBSCRIBERS, TEAM, USERS, VIDEO_PASSWORD } from './model.mjs';

const OF_CHANNELS = [USERS, GUEST, GROUP, SUBSCRIBERS, CHANNEL_PASSWORD];
const PROTECTED = [USERS, TEAM, GUEST, GROUP, SUBSCRIBERS, VIDEO_PASSWORD];
const SCOPES = [
  { applies_to: 'new' },
  { applies_to: 'new' },
  { applies_to: 'new', with_events: true },
  { applies_to: 'all' },
];
const NEXT_WEEK = 7 * 24 * 60;

const inMinutes = (minutes) => new Date(Date.now() + minutes * 60_000).toISOString().slice(0, 16);

export class TextSteps extends Sequence {
  markers(kind, ...names) {
    return Object.fromEntries(
      names.map((one) => [one, this.channel.newMarker(`${one} of ${kind}`)]),
    );
  }

  pickOf(kind, isFit = () => true) {
    return this.pick(this.model.all(kind).filter(isFit));
  }

  // --- The channel ---

  async writeTitle() {
    const texts = this.markers('the channel', 'title', 'category', 'tag');
    await this.channel.must('POST', '', {
      title: texts.title,
      category: texts.category,
      tags: [texts.tag],
    });
    this.model.live.texts = texts;
  }

  async describe() {
    const { channel, model } = this;
    const texts = this.markers('the channel', 'description', 'rules', 'goal', 'holiday');
    await this.writeTitle();
    await channel.must('POST', '', { description: texts.description });
    await channel.must('PUT', '/settings', { chat_rules: texts.rules });
    await channel.must('PUT', '/goal', { title: texts.goal, minor: 10_000 });
    const day = inMinutes(2 * NEXT_WEEK).slice(0, 10);
    await channel.must('PUT', '/holidays', { holidays: [`${day} ${texts.holiday}`] });
    model.about.texts = texts;
    await this.done('description');
  }

  async paywall() {
    this.model.hasPaywall = !this.model.hasPaywall;
    await this.channel.must('PUT', '/settings', { paywall_preview: this.model.hasPaywall });
    await this.done('paywall', this.model.hasPaywall);
  }

  // --- Audiences ---

  async setLive(audience, scope) {
    await this.channel.putAudience('/live', audience, scope);
    this.model.setLiveAudience(audience, scope);
    this.history.push(['live audience', audience, scope]);
  }

  async setChannel(audience, scope) {
    await this.channel.putAudience('', audience, scope);
    this.model.setChannelAudience(audience, scope);
    this.history.push(['channel audience', audience, scope]);
  }

  async liveAudience() {
    await this.setLive(this.pick([PUBLIC, this.pick(PROTECTED)]), this.pick(SCOPES));
    await this.channel.compare();
  }

  async channelAudience() {
    const isOpen = this.model.channelAudience === PUBLIC;
    const choices = isOpen ? OF_CHANNELS : [PUBLIC, PUBLIC, USERS];
    await this.setChannel(this.pick(choices), this.pick(SCOPES));
    await this.channel.compare();
  }

  async setVideo(video, audience) {
    await this.channel.putAudience(`/${video.id}`, audience, { publish: true });
    this.model.giveAudience(video, audience);
    Object.assign(video, { hasOwnAudience: true, isDraft: false });
    await this.done('video audience', video.id, audience);
  }

  videoAudience() {
    return this.setVideo(
      this.pickOf('video'),
      this.pick([PUBLIC, SUBSCRIBERS, this.pick(PROTECTED)]),
    );
  }

  async changeGroup() {
    const member = this.pick(['pupil', 'stranger']);
    if (!this.model.group.delete(member)) this.model.group.add(member);
    await this.channel.storeGroup();
    await this.done('group', ...this.model.group);
  }

  /** Two videos have the audience of their protected channel, and a guest gets one of them. */
  async linkVideo() {
    const { model } = this;
    if (model.channelAudience === PUBLIC) await this.setChannel(this.pick(OF_CHANNELS), SCOPES[0]);
    model.linkedVideo = this.pickOf('video');
    await this.setVideo(await this.addUpload(), PUBLIC);
    this.history.push(['link', model.linkedVideo.id]);
  }

  // --- Videos and collections ---

  async writeDetails(video) {
    const { channel } = this;
    const texts = this.markers('an upload', 'title', 'description', 'chapter', 'caption');
    if (!video.isCut) Object.assign(texts, this.markers('an upload', 'last_caption'));
    const { title, description, chapter, caption } = texts;
    const path = `/broadcasts/${video.id}`;
    const cues = [`00:00.000 --> 00:01.000\n${caption}`];
    if (!video.isCut) cues.push(`00:05.600 --> 00:05.900\n${texts.last_caption}`);
    await channel.must('PUT', `${path}/details`, { title, description });
    await channel.must('PUT', `${path}/chapters`, { chapters: [`0:00 ${chapter}`, '0:02 Rest'] });
    await channel.must(
      'PUT',
      `${path}/captions/en`,
      Buffer.from(`WEBVTT\n\n${cues.join('\n\n')}\n`),
    );
    video.replaced = [...(video.replaced ?? []), video.texts.description];
    video.lastCaptions = [...(video.lastCaptions ?? []), texts.last_caption];
    video.texts = texts;
  }

  async addUpload() {
    const id = await this.channel.upload(BLANK);
    const video = this.model.add('video', id, {
      isUpload: true,
      isDraft: true,
      hasOwnAudience: true,
    });
    await this.writeDetails(video);
    return video;
  }

  async upload() {
    const video = await this.addUpload();
    await this.done('upload', video.id);
    await this.setVideo(video, this.pick(PROTECTED));
  }

  /** The owner removes a video's texts, and only then admits more people. */
  async cleanAndPublish() {
    const uploads = this.model.all('video').filter((one) => one.isUpload);
    const video = this.pick(uploads.filter((one) => one.audience !== PUBLIC)) ?? uploads[0];
    if (!video) return;
    await this.writeDetails(video);
    await this.setVideo(video, this.pick([USERS, USERS, PUBLIC]));
  }

  async emptyDescription() {
    const item = this.pick(
      [...this.model.all('video'), ...this.model.all('collection')].filter(
        (one) => one.texts.description,
      ),
    );
    if (!item) return;
    const path =
      item.kind === 'video' ? `/broadcasts/${item.id}/details` : `/collections/${item.id}`;
    await this.channel.must('PUT', path, { description: '' });
    const descriptions = [item.texts.description, ...(item.replaced ?? [])];
    for (const marker of descriptions) this.model.removed.add(marker);
    item.texts = { ...item.texts, description: undefined };
    await this.done('emptied', item.id);
  }

  /** The cut takes the last cue, which is in no clip. */
  async cutEnd() {
    const video = this.pickOf('video', (one) => one.isUpload && !one.isCut);
    if (!video) return;
    await this.channel.must('POST', '/cut', { broadcast: video.id, from_ms: 5500, to_ms: 6000 });
    for (const marker of video.lastCaptions) this.model.removed.add(marker);
    Object.assign(video, { isCut: true, texts: { ...video.texts, last_caption: undefined } });
    await this.done('cut', video.id);
  }

  async clip() {
    const video = this.pickOf('video', (one) => one.isUpload && !one.isDraft);
    if (!video) return;
    const texts = this.markers('a clip', 'title');
    const range = { broadcast: video.id, from_ms: 0, to_ms: 5000 };
    const { clip } = await this.channel.must('POST', '/clips', { ...texts, ...range });
    this.model.add('clip', clip, { texts, video });
    await this.done('clip', clip, video.id);
  }

  async collect() {
    const { channel, model } = this;
    const texts = this.markers('a collection', 'title', 'description');
    const videos = [...new Set([this.pickOf('video'), model.all('video').at(-1)])];
    const { collection } = await channel.must('POST', '/collections', texts);
    const broadcasts = videos.map(({ id }) => id);
    await channel.must('POST', `/collections/${collection}/videos`, { broadcasts });
    model.add('collection', collection, { texts, videos });
    await this.done('collection', collection, broadcasts);
  }

  async remove(item) {
    const folders = {
      video: 'broadcasts',
      clip: 'clips',
      collection: 'collections',
      event: 'schedule',
    };
    if (!item) return;
    await this.channel.must('DELETE', `/${folders[item.kind]}/${item.id}`);
    this.model.removed.add(item);
    if (item === this.model.linkedVideo) this.model.linkedVideo = undefined;
    await this.done('deletion', item.kind, item.id);
  }

  deleteCollection() {
    return this.remove(this.pickOf('collection'));
  }

  deleteOther() {
    return this.remove(this.pickOf(this.pick(['video', 'clip', 'event'])));
  }

  // --- Events ---

  bodyOf({ texts }, minutes) {
    return { ...texts, start: inMinutes(minutes), zone: 'UTC' };
  }

  /** Everybody asks for a reminder, and some get one. */
  async addEvent(minutes, visibility) {
    const { channel } = this;
    const texts = this.markers('an event', 'title', 'description');
    const body = { ...this.bodyOf({ texts }, minutes), visibility };
    const { id } = await channel.must('POST', '/schedule', body);
    for (const user of MEMBERS) await channel.ask(user, 'PUT', `/schedule/${id}/reminder`);
    return this.model.add('event', id, { texts, visibility });
  }

  async event() {
    const { id, visibility } = await this.addEvent(
      NEXT_WEEK,
      this.pick([undefined, undefined, 'channel']),
    );
    await this.done('event', id, visibility);
  }

  async moveEvent(event, minutes) {
    await this.channel.must('PUT', `/schedule/${event.id}`, this.bodyOf(event, minutes));
    if (this.model.isHeld(event)) return;
    Object.assign(event, { audience: this.model.liveAudience, kept: [] });
  }

  /** An event comes so close that its reminders are due. */
  async remind() {
    const { channel } = this;
    const event = this.pickOf('event', (one) => !one.hasReminded);
    if (!event) return;
    const inbox = channel.inboxes.find(({ reader }) => reader === 'moderator');
    channel.expectMessages();
    event.hasReminded = true;
    await this.moveEvent(event, 8);
    await until('a reminder', () => inbox.texts().some((text) => text.includes(event.id)));
    await this.done('reminder', event.id);
    await this.moveEvent(event, NEXT_WEEK);
  }

  // --- Streams ---

  async channelTitle() {
    return (await this.channel.must('GET', '')).title;
  }

  /** Adds the running broadcast, with a chat message, unless the model has it. */
  async noteBroadcast(earlierTitle) {
    const { channel, model } = this;
    const id = await channel.untilLive('video', (segments) => segments.length > 1);
    if (model.items.some((item) => item.id === id)) return;
    const { title, category } = model.live.texts;
    const text = channel.newMarker('chat message');
    const chat = await Chat.open(channel.node.ws, {
      room: channel.name,
      token: channel.tokens[OWNER],
    });
    await chat.must('send', { text }).finally(() => chat.close());
    model.add('video', id, { texts: { title }, traces: [category, text, earlierTitle] });
  }

  /** An event that is due gives the stream its title, and hides the channel's own. */
  async stream(event, midway) {
    const { channel, model } = this;
    const ownTitle = model.live.texts.title;
    const isNamed = event && !model.isHeld(event);
    channel.expectMessages();
    const input = await INPUTS.studio(channel);
    try {
      if (isNamed) {
        await until(
          "the event's title",
          async () => (await this.channelTitle()) === event.texts.title,
        );
        model.hiddenTitle = ownTitle;
        model.live.texts = { ...model.live.texts, title: event.texts.title };
      }
      await this.noteBroadcast(ownTitle);
      await this.done('stream', event?.id, isNamed);
      await midway();
      await this.noteBroadcast(model.hiddenTitle);
      await channel.compare();
    } finally {
      await input.stop();
    }
    await channel.untilOffline();
    await until('the own title', async () => (await this.channelTitle()) !== event?.texts.title);
    if (isNamed) model.live.texts = { ...model.live.texts, title: model.hiddenTitle };
    model.hiddenTitle = undefined;
    await this.done('end of the stream');
  }

  /** It is public, and then perhaps not. */
  async publicShow() {
    if (this.model.channelAudience !== PUBLIC) await this.setChannel(PUBLIC, SCOPES[0]);
    await this.setLive(PUBLIC, SCOPES[0]);
    await this.stream(undefined, () => this.setLive(this.pick(PROTECTED), SCOPES[0]));
  }

  /** A title and an event are written in private. The audience widens before or during the show. */
  async eventShow(opensEarly) {
    const { model } = this;
    const audience = this.pick(PROTECTED);
    const widen = () => {
      const hidesAll = isWithin(model.channelAudience, model.liveAudience);
      return hidesAll ? this.setChannel(PUBLIC, SCOPES[0]) : this.setLive(PUBLIC, SCOPES[0]);
    };
    await this.setLive(audience, SCOPES[0]);
    await this.writeTitle();
    const event = await this.addEvent(20);
    await this.done('title and event', event.id);
    if (opensEarly) await widen();
    await this.stream(event, widen);
    await this.moveEvent(event, NEXT_WEEK);
  }

  soundCheck() {
    return this.eventShow(false);
  }

  earlierEvent() {
    return this.eventShow(true);
  }

  // --- A sequence ---

  async runUntilBackup(rounds) {
    await this.describe();
    await this.publicShow();
    for (let i = 0; i < rounds; i++) {
      await this
        .shuffled(`soundCheck earlierEvent event remind upload clip collect linkVideo describe
        paywall liveAudience channelAudience channelAudience videoAudience changeGroup`);
    }
    await this.channel.compare();
    this.channel.rememberState();
  }

  runAfterBackup() {
    return this.shuffled(`cleanAndPublish emptyDescription cutEnd deleteCollection deleteOther
      describe liveAudience channelAudience changeGroup`);
  }
}
