// The import of a channel in this tab. It goes on while the user visits other screens.
import { signal } from '@preact/signals';
import { keepOpen } from '../app/keep_open';
import { hostFor, importing } from '../golive/upload_sender';
import { askUnchecked } from '../net/api';
import type { Choices, Video } from './read';
import type { Reading } from './reading';
import type { Row } from './review/rows';
import { Run } from './run/run';

/** The page shows the changes of a run at most so often. */
const DRAW_MS = 250;

export class Session {
  readonly reading = signal<Reading | undefined>(undefined);
  /** From 0 to 1, while files are opened. */
  readonly opening = signal<number | undefined>(undefined);
  /** The readers could not be loaded. */
  readonly hasFailed = signal(false);
  /** The videos that the owner has ticked or unticked, by their sources. */
  readonly ticks = signal(new Map<string, boolean>());
  /** Limits the import to one channel of the old site. */
  readonly oldChannel = signal('');
  readonly run = signal<Run | undefined>(undefined);
  /** Changes with the run. */
  readonly turn = signal(0);
  /** The videos that the run has left out. */
  skipped: Row[] = [];
  private choices: Choices = {};
  private reader = new AbortController();
  private isDrawDue = false;

  constructor(readonly channel: string) {}

  /** Adds to the chosen files. One that is chosen again replaces its earlier version. */
  async add(more: File[]): Promise<void> {
    const pathOf = (file: File) => file.webkitRelativePath || file.name;
    const all = [...(this.reading.peek()?.files ?? []), ...more];
    const files = [...new Map(all.map((file) => [pathOf(file), file])).values()];
    const signal = this.newReader();
    const onProgress = (done: number, total: number) => {
      if (!signal.aborted) this.opening.value = done / (total || 1);
    };
    this.hasFailed.value = false;
    this.opening.value = 0;
    try {
      const readers = await import('./read');
      const opened = await readers.openExport(files, { signal, onProgress });
      await this.read({ readers, files, opened }, signal);
    } catch {
      this.hasFailed.value = !signal.aborted;
    }
    if (!signal.aborted) this.opening.value = undefined;
  }

  /** Reads the files again, with a further answer of the owner. */
  async answer(change: (choices: Choices) => Choices): Promise<void> {
    this.choices = { ...this.choices, ...change(this.choices) };
    await this.read(this.reading.peek()!, this.newReader());
  }

  /** It ends the opening of files, and keeps the earlier ones. */
  cancel(): void {
    this.newReader();
    this.opening.value = undefined;
  }

  reset(): void {
    this.cancel();
    this.choices = {};
    this.run.value = undefined;
    this.reading.value = undefined;
    this.ticks.value = new Map();
    this.oldChannel.value = '';
  }

  tick(videos: Video[], isOn: boolean): void {
    const ticks = new Map(this.ticks.peek());
    for (const video of videos) ticks.set(video.source, isOn);
    this.ticks.value = ticks;
  }

  start(rows: Row[]): void {
    const { channel } = this;
    const selected = rows.filter((row) => row.isSelected);
    const videos = selected.map((row) => row.video);
    const earlier = selected.map(({ isOlder, known }) => ({ isOlder, audience: known?.audience }));
    const { readers, archive } = this.reading.peek()!;
    const host = { channel, ask: askUnchecked, sender: hostFor(channel), files: readers };
    const run = new Run(host, videos, archive.collections, () => this.drawSoon(), earlier);
    this.skipped = rows.filter((row) => !row.isSelected);
    this.perform(run.send());
    this.run.value = run;
  }

  /** During a task of the run, the device stays awake, and other screens know of it. */
  perform(task: Promise<void>): void {
    const over = new AbortController();
    keepOpen(over.signal);
    importing.value = [...importing.peek(), this.channel];
    this.draw();
    void task.finally(() => {
      over.abort();
      importing.value = importing.peek().filter((channel) => channel !== this.channel);
    });
  }

  draw(): void {
    this.turn.value++;
  }

  private drawSoon(): void {
    if (this.isDrawDue) return;
    this.isDrawDue = true;
    setTimeout(() => {
      this.isDrawDue = false;
      this.draw();
    }, DRAW_MS);
  }

  /** A slow reading must not replace a newer one. */
  private newReader(): AbortSignal {
    this.reader.abort();
    this.reader = new AbortController();
    return this.reader.signal;
  }

  private async read(from: Pick<Reading, 'readers' | 'files' | 'opened'>, signal: AbortSignal) {
    const { choices } = this;
    const archive = await from.readers.readExport(from.opened, choices);
    const loose = archive.looseFiles.map((file) => from.readers.videoOfFile(file));
    if (!signal.aborted) this.reading.value = { ...from, choices, archive, loose };
  }
}

const sessions = new Map<string, Session>();

export function sessionOf(user: string, channel: string): Session {
  const key = `${user} ${channel}`;
  if (!sessions.has(key)) sessions.set(key, new Session(channel));
  return sessions.get(key)!;
}
