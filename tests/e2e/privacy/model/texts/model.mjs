// Who may read which text of one channel, according to the manual. It shares no code with Weir.
// Each text is a marker. Items hold markers, and a stream's title can be held by several.

export const PUBLIC = { audience: 'public' };
export const USERS = { audience: 'users' };
export const TEAM = { audience: 'invited' };
export const GUEST = { audience: 'invited', guests: ['guest'] };
export const GROUP = { audience: 'invited', hasGroup: true };
export const SUBSCRIBERS = { audience: 'subscribers', tier: 1 };
export const CHANNEL_PASSWORD = { audience: 'password', password: 'outer door' };
export const VIDEO_PASSWORD = { audience: 'password', password: 'inner door' };

export const OWNER = 'founder';
export const MEMBERS = ['moderator', 'stranger', 'guest', 'pupil', 'subscriber'];
/** One knows the passwords. The others have a new guest link, for the channel or for one video. */
export const BEARERS = ['passwords', 'channelLink', 'videoLink'];
export const READERS = [OWNER, ...MEMBERS, 'visitor', ...BEARERS];

export function isWithin(inner, outer) {
  if (inner === outer || inner === TEAM || outer === PUBLIC) return true;
  return outer === USERS && inner !== PUBLIC && !inner.password;
}

/**
 * An item has `texts` by name, and `traces`: further markers that it may show. Videos and events
 * have an `audience`, and have `kept` those that the channel had before it changed.
 */
export class TextModel {
  owner = OWNER;
  group = new Set(['pupil']);
  channelAudience = PUBLIC;
  liveAudience = PUBLIC;
  hasPaywall = false;
  linkedVideo = undefined;
  /** The channel's own title, while that of an event replaces it. */
  hiddenTitle = undefined;
  /** The description and all else that a protected live audience leaves visible. */
  about = { kind: 'about', texts: {}, traces: [] };
  /** The title, the category and the tag. */
  live = { kind: 'live', texts: {}, traces: [] };
  items = [this.about, this.live];
  /** Items and markers that the owner has deleted. */
  removed = new Set();

  add(kind, id, more) {
    const item = {
      kind,
      id,
      texts: {},
      traces: [],
      audience: this.liveAudience,
      kept: [],
      ...more,
    };
    this.items.push(item);
    return item;
  }

  all(kind) {
    return this.items.filter((item) => item.kind === kind && !this.removed.has(item));
  }

  // --- Changes of audiences ---

  giveAudience(item, audience) {
    Object.assign(item, { audience, kept: [], isCombined: false });
  }

  /** True if an earlier audience hides the event from some who may watch live now. */
  isHeld(event) {
    const covers = (one) => isWithin(this.liveAudience, one) || isWithin(this.channelAudience, one);
    return event.visibility !== 'channel' && ![event.audience, ...event.kept].every(covers);
  }

  change(former, audience, withEvents, apply) {
    const announced = withEvents ? this.all('event').filter((one) => !this.isHeld(one)) : [];
    apply(this.items.filter((item) => ['video', 'event'].includes(item.kind)));
    for (const event of announced.filter((one) => this.isHeld(one))) {
      Object.assign(event, { audience: this.liveAudience, kept: [] });
    }
    if (!isWithin(audience, former)) this.hiddenTitle = undefined;
  }

  setLiveAudience(audience, { applies_to: scope, with_events: withEvents }) {
    this.change(this.liveAudience, audience, withEvents, (items) => {
      this.liveAudience = audience;
      for (const item of items) {
        if (scope === 'all' && !item.hasOwnAudience) this.giveAudience(item, audience);
      }
    });
  }

  /** Weir may admit fewer people to an item that combines two protected audiences. */
  setChannelAudience(audience, { applies_to: scope, with_events: withEvents }) {
    const former = this.channelAudience;
    this.change(former, audience, withEvents, (items) => {
      this.channelAudience = audience;
      for (const item of items) {
        if (scope === 'all') {
          item.kept = [];
        } else if (former !== PUBLIC && !isWithin(audience, former)) {
          item.isCombined ||= item.audience !== PUBLIC || item.kept.length > 0;
          item.kept = [...item.kept, former];
          if (!withEvents) item.visibility = undefined;
        }
      }
    });
  }

  // --- Readers ---

  admits(reader, audience) {
    if (audience === PUBLIC || reader === OWNER || reader === 'moderator') return true;
    if (reader === 'passwords') return Boolean(audience.password);
    if (reader === 'channelLink') {
      return [this.channelAudience, this.liveAudience].some((one) => isWithin(one, audience));
    }
    if (!MEMBERS.includes(reader)) return false;
    if (audience === GROUP) return this.group.has(reader);
    if (audience === SUBSCRIBERS) return reader === 'subscriber';
    return audience === USERS || (audience === GUEST && reader === 'guest');
  }

  passes(reader, ...audiences) {
    return [this.channelAudience, ...audiences].every((one) => this.admits(reader, one));
  }

  mayWatch(reader, video) {
    if (video.isDraft) return reader === OWNER;
    return this.passes(reader, video.audience, ...video.kept);
  }

  mayOpen(reader, video) {
    return this.mayWatch(reader, video) || (reader === 'videoLink' && video === this.linkedVideo);
  }

  isAdvertised(reader, video) {
    const needed = [this.channelAudience, video.audience, ...video.kept];
    const isForSale = needed.includes(SUBSCRIBERS) && !video.isDraft;
    const isOpened = [video.audience, ...video.kept].every((one) => this.admits('subscriber', one));
    const seesOffer = this.channelAudience === SUBSCRIBERS || this.passes(reader);
    return this.hasPaywall && isForSale && isOpened && seesOffer;
  }

  /** 'all', 'title' or undefined. */
  accessTo(reader, item) {
    const grant = (isOpen, isLocked) => (isOpen && 'all') || (isLocked && 'title') || undefined;
    switch (item.kind) {
      case 'about':
        return grant(this.passes(reader));
      case 'live':
        return grant(this.passes(reader, this.liveAudience));
      case 'video':
        return grant(this.mayOpen(reader, item), this.isAdvertised(reader, item));
      case 'clip':
        return this.accessTo(reader, item.video);
      case 'collection': {
        const videos = item.videos.filter((video) => !this.removed.has(video));
        const isOpen = reader === OWNER || videos.some((video) => this.mayWatch(reader, video));
        const isLocked = videos.some((video) => this.isAdvertised(reader, video));
        return grant(isOpen, isLocked && this.passes(reader));
      }
      case 'event':
        if (item.visibility === 'channel') return grant(this.passes(reader));
        return grant(this.passes(reader, this.liveAudience, item.audience, ...item.kept));
      default:
        throw new Error(`the model has no rule for ${item.kind}`);
    }
  }

  /** Pairs of an item and a marker. */
  readableBy(reader) {
    return this.items.flatMap((item) => {
      const access = this.removed.has(item) ? undefined : this.accessTo(reader, item);
      const hidden = item === this.live ? this.hiddenTitle : undefined;
      const clipped = item.video?.texts.caption; // a clip has only the video's first cue
      const all = [...Object.values(item.texts), ...item.traces, hidden, clipped];
      const markers = { all, title: [item.texts.title] }[access] ?? [];
      return markers.filter(Boolean).map((marker) => ({ item, marker }));
    });
  }

  /** The chapters and cues that the channel's search has to find. Tickets add nothing to lists. */
  searchableBy(reader) {
    if (BEARERS.includes(reader)) return [];
    return this.all('video')
      .filter((video) => !video.isCombined && this.mayWatch(reader, video))
      .flatMap(({ texts }) => [texts.chapter, texts.caption, texts.last_caption].filter(Boolean));
  }

  /** The markers that some route has to show. Tickets open less than they might. */
  owedTo(reader) {
    const isExact = (item) => {
      if (reader === 'videoLink') return item === this.linkedVideo;
      const parts = [item, item.video, ...(item.videos ?? [])];
      return !BEARERS.includes(reader) && !parts.some((part) => part?.isCombined);
    };
    return this.items.flatMap((item) => {
      if (this.removed.has(item) || this.accessTo(reader, item) !== 'all') return [];
      if (reader === OWNER) return Object.values(item.texts).filter(Boolean);
      return isExact(item) ? [item.texts.title, item.texts.description].filter(Boolean) : [];
    });
  }
}
