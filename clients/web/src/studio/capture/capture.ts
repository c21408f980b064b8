// The open devices, and the picture and sound that are made of them.
import { computed, signal } from '@preact/signals';
import { recall, remember } from '../../app/store';
import { Problem, problemOf } from '../problem';
import { UNFILTERED, openDevice, type Kind } from './devices';
import { Mixer } from './mixer';
import { mayCaptureOwnAudio } from './own_audio';
import { Scene } from './scene';

export type Source = Kind | 'both';
export const QUALITIES = [360, 720, 1080];
const USUAL_LINES = 720;
const SOUND_START_MS = 8000;
const KINDS: Kind[] = ['screen', 'camera', 'microphone'];

const stop = (stream?: MediaStream) => stream?.getTracks().forEach((track) => track.stop());

export class Capture {
  readonly scene: Scene;
  readonly mixer = new Mixer();
  readonly devices = signal<MediaDeviceInfo[]>([]);
  readonly streams = signal<Partial<Record<Kind, MediaStream>>>({});
  readonly isMuted = signal(false);
  readonly isMusic = signal(recall('studio.music') === 'true');
  readonly source = computed<Source | undefined>(() => {
    const streams = this.streams.value;
    return streams.screen && streams.camera ? 'both' : KINDS.find((kind) => streams[kind]);
  });
  private isSoundDue = false;
  private playsPrivateAudio = false;
  private readonly closing = new AbortController();

  /** `warn` gets the problems that leave the rest working. */
  constructor(
    name: string,
    private readonly warn: (problem: Problem) => void,
  ) {
    const lines = QUALITIES.find((one) => String(one) === recall('studio.lines'));
    const options = { signal: this.closing.signal };
    this.scene = new Scene(name, lines ?? USUAL_LINES);
    this.mixer.start().catch((error) => {
      if (!options.signal.aborted) warn(problemOf(error, 'no_sound'));
    });
    navigator.mediaDevices.addEventListener('devicechange', () => void this.list(), options);
    document.addEventListener('visibilitychange', () => this.mixer.resume(), options);
  }

  /** The screen comes first, because browsers offer it only right after a click. */
  async show(source: Source): Promise<void> {
    const before = this.streams.peek();
    const wantsScreen = source === 'screen' || source === 'both';
    const wantsCamera = source === 'camera' || source === 'both';
    if (wantsScreen && (!before.screen || source === this.source.peek())) await this.open('screen');
    if (!wantsCamera) this.set('camera', undefined);
    else if (!before.camera) await this.openUsual('camera');
    if (!wantsScreen) this.set('screen', undefined);
    if (!before.microphone) await this.openUsual('microphone');
  }

  settingsOf(kind: Kind): MediaTrackSettings | undefined {
    return this.streams.value[kind]?.getTracks()[0].getSettings();
  }

  /** Phones open only one camera at a time, so the old device is closed first. */
  async change(kind: Kind, which: MediaTrackConstraints): Promise<void> {
    this.set(kind, undefined);
    try {
      await this.open(kind, which);
      remember(`studio.${kind}`, this.settingsOf(kind)?.deviceId ?? null);
    } catch (error) {
      await this.openUsual(kind);
      throw error;
    }
  }

  /** Between a phone's front and back. */
  flipCamera(): Promise<void> {
    const exact = this.settingsOf('camera')?.facingMode === 'user' ? 'environment' : 'user';
    return this.change('camera', { facingMode: { exact } });
  }

  async setQuality(lines: number): Promise<void> {
    const { camera, screen } = this.streams.peek();
    const track = screen?.getVideoTracks()[0];
    remember('studio.lines', String(lines));
    this.scene.lines = lines;
    await track?.applyConstraints({
      ...track.getConstraints(),
      width: (lines * 16) / 9,
      height: lines,
    });
    if (camera)
      await this.change('camera', { deviceId: { exact: this.settingsOf('camera')?.deviceId } });
  }

  /** Chromium can't change the filters of an open microphone. */
  async setMusic(isMusic: boolean): Promise<void> {
    remember('studio.music', String(isMusic));
    this.isMusic.value = isMusic;
    if (!this.streams.peek().microphone) return;
    this.set('microphone', undefined);
    await this.openUsual('microphone');
  }

  mute(isMuted: boolean): void {
    this.isMuted.value = isMuted;
    this.streams
      .peek()
      .microphone?.getTracks()
      .forEach((track) => (track.enabled = !isMuted));
  }

  /** The page plays audio that viewers must not hear. A screen that could capture it is muted. */
  setPrivateAudio(isPlaying: boolean): void {
    if (isPlaying === this.playsPrivateAudio) return;
    this.playsPrivateAudio = isPlaying;
    const { screen } = this.streams.peek();
    if (screen && mayCaptureOwnAudio(screen)) this.mix('screen', screen);
  }

  close(): void {
    this.closing.abort();
    for (const kind of KINDS) this.set(kind, undefined);
    this.scene.close();
    this.mixer.close();
  }

  /** The one that was chosen last, if that still works. */
  private async openUsual(kind: Kind): Promise<void> {
    const exact = recall(`studio.${kind}`);
    try {
      await this.open(kind, exact ? { deviceId: { exact } } : {});
    } catch (error) {
      if (!exact || (error as Problem).code === `${kind}_denied`) throw error;
      await this.open(kind);
    }
  }

  private async open(kind: Kind, which: MediaTrackConstraints = {}): Promise<void> {
    if (this.closing.signal.aborted) return;
    const filters = kind === 'microphone' && this.isMusic.peek() ? UNFILTERED : {};
    const stream = await openDevice(kind, this.scene.lines, { ...filters, ...which });
    if (this.closing.signal.aborted) return stop(stream);
    (stream.getVideoTracks()[0] ?? stream.getTracks()[0]).onended = () => {
      this.set(kind, undefined);
      this.warn(new Problem(kind === 'screen' ? 'screen_ended' : 'device_lost'));
    };
    this.set(kind, stream);
    this.mixer.resume();
    if (kind === 'microphone') setTimeout(() => this.checkSound(), SOUND_START_MS);
    await this.list();
  }

  private checkSound(): void {
    this.isSoundDue = true;
    if (this.lacksSound && !this.closing.signal.aborted) this.warn(new Problem('no_sound'));
  }

  /** The audio has had its time to start, and has not. */
  get lacksSound(): boolean {
    return this.isSoundDue && !this.mixer.hasStarted;
  }

  private set(kind: Kind, stream: MediaStream | undefined): void {
    stop(this.streams.peek()[kind]);
    this.streams.value = { ...this.streams.peek(), [kind]: stream };
    this.mute(this.isMuted.peek());
    this.mix(kind, stream);
    if (kind !== 'microphone') this.scene.setInput(kind, stream);
  }

  private mix(kind: Kind, stream: MediaStream | undefined): void {
    const isRisk =
      kind === 'screen' && this.playsPrivateAudio && stream && mayCaptureOwnAudio(stream);
    this.mixer.setInput(kind, isRisk ? undefined : stream);
  }

  private async list(): Promise<void> {
    const all = await navigator.mediaDevices.enumerateDevices();
    this.devices.value = all.filter((device) => device.deviceId !== '');
  }
}
