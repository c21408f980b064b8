// An import of chosen videos. It sends one file at a time, and meanwhile follows the conversions.
import type { Why } from '../../parts/problem';
import type { Collection as Playlist, Video } from '../read';
import { applyAudiences, isPublishable, type Omission } from './audiences';
import { fillCollections, offersOf, type Offer } from './collections';
import { checkConversions, recallRefusals } from './conversions';
import { doubtOf, measureDrafts, type Doubt } from './doubts';
import { needsExtras, sendExtras } from './extras';
import { adopt, newItem, type Earlier, type Item, type State } from './item';
import { Pace } from './pace';
import { cancelUpload, sendVideo } from './sending';
import { inBulks, Site, type Host, type Wait } from './site';

export type Task = 'sending' | 'publishing' | 'deleting';

const FOLLOW_MS = 1000;
/** A closed tab repeats the thumbnails and captions of at most so many videos. */
const EXTRAS_AT_ONCE = 20;

export class Run {
  readonly items: Item[];
  /** undefined: it is idle. */
  task: Task | undefined;
  pace: Pace | undefined;
  /** Why the last task has ended early. */
  problem: Why | undefined;
  /** Of the last publishing. */
  omissions: Omission[] = [];
  /** The playlists that the owner has ticked or unticked, by their sources. */
  readonly ticks = new Map<string, boolean>();
  /** The playlists that have become collections, by their sources. */
  readonly filled = new Set<string>();
  /** The owner wants to publish the drafts with these doubts too. */
  readonly included = new Set<Doubt>();
  private site: Site | undefined;

  /** `changed` is called after any change, so also many times a second. */
  constructor(
    private readonly host: Host,
    videos: Video[],
    private readonly playlists: Playlist[],
    private readonly changed: () => void,
    earlier: Earlier[] = [],
  ) {
    this.items = videos.map((video, i) => ({ ...newItem(video), ...earlier[i] }));
  }

  /** Waiting for its own conversions is an import's usual state, and needs no word. */
  get wait(): Wait | undefined {
    const ofFile = this.itemsIn('sending')[0]?.wait;
    const isUsual = ofFile === 'limited' && this.itemsIn('converting').length > 0;
    return this.site?.wait ?? (isUsual ? undefined : ofFile);
  }

  itemsIn(...states: State[]): Item[] {
    return this.items.filter((item) => states.includes(item.state));
  }

  /** The drafts to which `publish` gives their audiences. */
  dueDrafts(): Item[] {
    return this.items.filter(isPublishable).filter((item) => {
      const doubt = doubtOf(item);
      return !doubt || this.included.has(doubt);
    });
  }

  offers(): Offer[] {
    return offersOf(this.playlists, this.items, this.ticks);
  }

  /** Sends what the channel lacks. Only with `retries` that includes files that were refused. */
  send(retries = false): Promise<void> {
    this.pace = undefined;
    return this.perform('sending', async (site) => {
      if (retries) for (const item of this.itemsIn('failed')) item.state = 'waiting';
      else await recallRefusals(site, this.items);
      for (const item of this.itemsIn('waiting', 'converting')) item.isNew = true;
      for (const item of this.itemsIn('done').filter(needsExtras)) item.state = 'finishing';
      this.pace = new Pace(this.items);
      await Promise.all([this.sendFiles(site), this.follow(site)]);
    });
  }

  /** Only the owner can give the drafts their audiences. Editors just fill the collections. */
  publish(withAudiences: boolean): Promise<void> {
    return this.perform('publishing', async (site) => {
      const drafts = withAudiences ? await applyAudiences(site, this.dueDrafts()) : [];
      const collections = await fillCollections(site, this.offers(), this.filled);
      this.omissions = [...drafts, ...collections];
      if (!site.isStopped && collections.length === 0) this.ticks.clear();
      this.included.clear();
    });
  }

  /** After the videos have gone to the trash: the unfinished ones must not arrive later. */
  abandon(): Promise<void> {
    const unfinished = this.itemsIn('waiting', 'converting').filter((item) => item.broadcast);
    return this.perform('deleting', async (site) => {
      for (const item of unfinished) await cancelUpload(site, item);
      await this.refresh(site);
      for (const bulk of inBulks(unfinished.filter((item) => item.state === 'done'))) {
        const broadcasts = bulk.map((item) => item.broadcast);
        const answer = await site.ask('POST', '/bulk/trash', { broadcasts });
        if (!answer.ok) return site.stop(answer);
        for (const item of bulk) item.state = 'trashed';
      }
    });
  }

  /** The site keeps what it has received. */
  stop(): void {
    this.site?.stop();
  }

  /** Each task begins with what the nodes know, because others may have changed the videos. */
  private async perform(task: Task, work: (site: Site) => Promise<void>): Promise<void> {
    if (this.task) return;
    const site = new Site(this.host, () => {
      this.pace?.sample();
      this.changed();
    });
    Object.assign(this, { site, task, problem: undefined });
    this.changed();
    try {
      await this.refresh(site);
      if (!site.isStopped) await work(site);
    } finally {
      site.stop();
      Object.assign(this, { site: undefined, task: undefined, problem: site.problem });
      this.changed();
    }
  }

  private async refresh(site: Site): Promise<void> {
    const imports = await site.imports();
    if (!imports.ok) return site.stop(imports);
    for (const item of this.items) adopt(item, imports.value.get(item.video.source));
  }

  /** Unfinished uploads go first, because they keep places and storage. */
  private async sendFiles(site: Site): Promise<void> {
    const waiting = this.itemsIn('waiting');
    const begun = waiting.filter((item) => item.broadcast !== undefined);
    for (const item of new Set([...begun, ...waiting])) {
      if (site.isStopped) return;
      item.losses = [];
      const { broadcast, pending } = item;
      await sendVideo(site, item);
      // A continued upload keeps the steps with which it began.
      if (broadcast && item.broadcast === broadcast) item.pending = pending;
      site.changed();
    }
  }

  private async follow(site: Site): Promise<void> {
    while (!site.isStopped) {
      await checkConversions(site, this.items);
      await sendExtras(site, this.itemsIn('finishing').slice(0, EXTRAS_AT_ONCE));
      await measureDrafts(site, this.items);
      site.changed();
      if (this.itemsIn('finishing').length > 0) continue;
      if (this.itemsIn('waiting', 'sending', 'converting').length === 0) return;
      await site.pause(FOLLOW_MS);
    }
  }
}
