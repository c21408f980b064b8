// The newest messages of a room. What is removed leaves no trace, as it would stay in the video.
import { messageLine } from '../chat/line';
import { siteTime } from '../net/clock';
import type { Message, RoomEvent } from 'weir-client/chat/events';
import { withKey } from './feed';

const LINES_MAX = 100;
const FADING_MS = 600;

export class OverlayLines {
  private readonly emoteVersions = new Map<string, number>();

  /** `fadeMs` 0: messages stay. */
  constructor(
    private readonly list: HTMLElement,
    private readonly channel: string,
    private readonly key: string | null,
    private readonly fadeMs: number,
  ) {}

  emoteUrl(name: string): string {
    const version = this.emoteVersions.get(name) ?? 0;
    return withKey(`/api/channels/${this.channel}/emotes/${name}?v=${version}`, this.key);
  }

  show(e: RoomEvent): void {
    switch (e.type) {
      case 'message':
        return this.append(e);
      case 'deleted':
        return this.remove(({ offset }) => offset === String(e.target));
      case 'ban':
      case 'purged':
        return this.remove(({ user }) => e.user === '' || user === e.user);
      case 'undone':
        return e.changes.forEach((change) => this.show(change));
      case 'emote':
        if (e.removed) this.emoteVersions.delete(e.name);
        else this.emoteVersions.set(e.name, e.version);
    }
  }

  clear(): void {
    this.remove(() => true);
  }

  private append(m: Message): void {
    const ageMs = Math.max(siteTime() - m.time, 0);
    const hasFaded = this.fadeMs > 0 && ageMs >= this.fadeMs;
    if (m.deleted_by !== undefined || m.text === '' || hasFaded) return;
    // A quotation could outlast the message that it quotes.
    const line = messageLine(this, { ...m, reply: undefined });
    line.querySelectorAll('time, .quote').forEach((part) => part.remove());
    line.querySelectorAll('a').forEach((link) => link.removeAttribute('href'));
    this.list.append(line);
    if (this.list.childElementCount > LINES_MAX) drop(this.list.firstElementChild!);
    if (this.fadeMs === 0) return;
    const timing = { delay: this.fadeMs - ageMs, duration: FADING_MS, fill: 'forwards' } as const;
    line.animate({ opacity: [1, 0] }, timing).onfinish = () => drop(line);
  }

  private remove(matches: (line: DOMStringMap) => boolean): void {
    for (const line of this.list.querySelectorAll('li')) if (matches(line.dataset)) drop(line);
  }
}

/** A pending animation would keep the line in memory. */
function drop(line: Element): void {
  line.getAnimations().forEach((animation) => animation.cancel());
  line.remove();
}
