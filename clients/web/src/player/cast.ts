// Plays on a television, through the browser's Remote Playback API. The device fetches the video
// itself, so the element gets the playlist's address in place of a Media Source.
import { t } from '../text';

const LOAD_MS = 3000; // a click allows the list of devices for about five seconds

export interface CastActions {
  /** Changes between the playlist's address and the usual way to play. */
  setPlain(isPlain: boolean): void;
  say(text: string): void;
}

/** Browsers list devices only for a video whose formats they know. */
function loaded(video: HTMLVideoElement): Promise<void> {
  return new Promise((done) => {
    video.addEventListener('loadedmetadata', () => done(), { once: true });
    video.addEventListener('error', () => done(), { once: true });
    setTimeout(done, LOAD_MS);
  });
}

export class Cast {
  /** Not by `watchAvailability`: for a Media Source, it reports that there is no device. */
  readonly isPossible: boolean;
  /** The element has the playlist's address. */
  isPlain = false;
  private isAsking = false;
  private readonly listeners = new AbortController();

  constructor(
    private readonly video: HTMLVideoElement,
    private readonly actions: CastActions,
  ) {
    this.isPossible = 'remote' in video && video.canPlayType('application/x-mpegurl') !== '';
    if (!this.isPossible) return;
    const { signal } = this.listeners;
    video.remote.addEventListener('disconnect', () => this.setPlain(false), { signal });
    video.addEventListener('error', () => this.fail(t.castFailed), { signal });
  }

  close(): void {
    this.listeners.abort();
  }

  get isConnected(): boolean {
    return this.isPossible && this.video.remote.state !== 'disconnected';
  }

  /** Opens the browser's list of devices, which also offers to end the casting. */
  async choose(): Promise<void> {
    if (this.isAsking) return;
    this.isAsking = true;
    try {
      if (!this.isPlain) {
        this.setPlain(true);
        await loaded(this.video);
      }
      if (this.isPlain && !this.listeners.signal.aborted) await this.video.remote.prompt();
    } catch (error) {
      this.refused((error as Error).name);
    } finally {
      this.isAsking = false;
    }
  }

  private refused(why: string): void {
    if (this.isConnected) return;
    if (why === 'InvalidAccessError')
      this.actions.say(t.castAgain); // the click is too long ago
    else if (why === 'NotAllowedError')
      this.setPlain(false); // the viewer chose no device
    else this.fail(why === 'NotFoundError' ? t.castNoDevice : t.castFailed);
  }

  private fail(text: string): void {
    if (!this.isPlain) return;
    this.setPlain(false);
    this.actions.say(text);
  }

  private setPlain(isPlain: boolean): void {
    if (isPlain === this.isPlain || this.listeners.signal.aborted) return;
    this.isPlain = isPlain;
    this.actions.setPlain(isPlain);
  }
}
