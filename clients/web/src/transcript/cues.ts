// Loads all cues of one language, and loads them again when they change.
import { signal } from '@preact/signals';
import { useEffect, useMemo } from 'preact/hooks';
import { json, type Cue, type Transcript } from '../net/api';

/** A running broadcast or transcription changes all the time. One page costs this much waiting. */
const PAUSE_PER_PAGE_MS = 4000;

/** A clip has its own times. */
function asPlayed(cue: Cue): Cue {
  const { clip_start_ms: start = cue.start_ms, clip_end_ms: end = cue.end_ms, text } = cue;
  return { start_ms: start, end_ms: end, text };
}

export class Cues {
  /** undefined: they are not loaded yet. */
  readonly all = signal<Cue[] | undefined>(undefined);
  readonly failed = signal(false);
  /** Numbers the loads and the corrections, so that a slow load can't undo a later one. */
  private turn = 0;
  private shownTurn = 0;
  private nextLoadAt = 0;

  constructor(
    private readonly path: string,
    private readonly language: string,
  ) {}

  get pauseMs(): number {
    return Math.max(0, this.nextLoadAt - performance.now());
  }

  /** `revision` only passes the caches. undefined: no node has sent them. */
  async load(revision: string): Promise<Cue[] | undefined> {
    const turn = ++this.turn;
    this.nextLoadAt = performance.now() + PAUSE_PER_PAGE_MS;
    const pages = await this.readPages(revision).catch(() => undefined);
    const cues = pages?.flat().map(asPlayed);
    if (turn < this.shownTurn) return cues;
    this.shownTurn = turn;
    this.failed.value = !cues;
    // Only an outage keeps the earlier cues. After a refusal, they may have been deleted.
    if (pages !== undefined) this.all.value = cues;
    this.nextLoadAt = performance.now() + PAUSE_PER_PAGE_MS * (pages?.length ?? 1);
    return cues;
  }

  /** Shows an editor's own change at once. An empty text removes the cue. */
  replace(old: Cue | undefined, cue: Cue): void {
    const isOld = (each: Cue) => each.start_ms === old?.start_ms && each.text === old.text;
    const others = (this.all.peek() ?? []).filter((each) => !isOld(each));
    const all = cue.text === '' ? others : [...others, cue];
    this.shownTurn = ++this.turn;
    this.all.value = all.sort((a, b) => a.start_ms - b.start_ms);
  }

  /** Cut words must not stay until the next load, which may fail. */
  dropWithin(cuts: { from_ms: number; to_ms: number }[]): void {
    const isCut = (cue: Cue) =>
      cuts.some((c) => cue.start_ms >= c.from_ms && cue.start_ms < c.to_ms);
    const all = this.all.peek();
    if (all?.some(isCut)) this.all.value = all.filter((cue) => !isCut(cue));
  }

  /** null: the track or the right to it is gone, or the node is too old to have transcripts. */
  private async readPages(revision: string): Promise<Cue[][] | null> {
    const pages: Cue[][] = [];
    const query = new URLSearchParams({ language: this.language, revision });
    for (;;) {
      const page = await json<Transcript>(`${this.path}/transcript?${query}`, true);
      if (!page) return null;
      pages.push(page.cues);
      if (!page.next) return pages;
      query.set('after', page.next);
    }
  }
}

interface Track {
  language: string;
  revision: string;
}

/** `path` is that of a broadcast or a clip in the API. */
export function useCues(path: string, { language, revision }: Track): Cues {
  const cues = useMemo(() => new Cues(path, language), [path, language]);
  useEffect(() => {
    let isOver = false;
    const load = async () => {
      if (!(await cues.load(revision)) && !isOver) timer = setTimeout(start, cues.pauseMs);
    };
    const start = () => void load();
    let timer = setTimeout(start, cues.pauseMs);
    return () => {
      isOver = true;
      clearTimeout(timer);
    };
  }, [cues, revision]);
  return cues;
}
