// The packets that are not stored yet, from the key frame on that they depend on.
import type { Packet, Progress } from './messages';

const SESSIONS_MAX = 64;

export type Recode = (group: Packet[], fromMs: number) => Promise<Packet[]>;

const isPicture = (packet: Packet) => packet.kind !== 'sound';

export class Backlog {
  /** Pictures before this time are stored, or are given up. */
  doneMs = 0;
  newestMs = 0;
  private packets: Packet[] = [];
  /** By epoch: the page's time less that of the broadcast. */
  private readonly offsets = new Map<number, number>();

  add(packet: Packet): void {
    this.packets.push(packet);
    this.newestMs = Math.max(this.newestMs, packet.timeMs);
  }

  /** The session that has reported `progress` begins with this packet. */
  begin(progress: Progress, first: Packet): void {
    this.offsets.set(progress.epoch, first.timeMs - progress.start_ms);
    if (this.offsets.size > SESSIONS_MAX) this.offsets.delete(Math.min(...this.offsets.keys()));
  }

  /** True: more is stored than before. What other encoders have stored does not count. */
  acknowledge({ stored_epoch: epoch, stored_ms: storedMs }: Progress): boolean {
    const offset = this.offsets.get(epoch);
    if (offset === undefined || storedMs + offset <= this.doneMs) return false;
    this.dropBefore(storedMs + offset);
    return true;
  }

  /** Keeps `spanMs`, and the rest of that group. */
  limit(spanMs: number): void {
    if (this.newestMs - spanMs > this.doneMs) this.dropBefore(this.newestMs - spanMs);
  }

  /** Makes the first picture that is not stored a key frame. Its group must be complete. */
  async prepare(recode: Recode): Promise<void> {
    const pictures = this.packets.filter(isPicture);
    const first = pictures.find((packet) => packet.timeMs >= this.doneMs);
    if (!first || first.kind === 'key') return;
    const next = pictures.find((packet) => packet.kind === 'key' && packet.timeMs > first.timeMs);
    const group = pictures.filter((packet) => packet.timeMs < (next?.timeMs ?? Infinity));
    const made = await recode(group, first.timeMs).catch(() => undefined);
    if (!made) {
      this.doneMs = group[0].timeMs; // repeating pictures is better than losing them
      return;
    }
    this.packets = this.packets.flatMap((packet) =>
      group.includes(packet) ? made.filter(({ timeMs }) => timeMs === packet.timeMs) : packet,
    );
  }

  /** What a new session gets. A key frame is first. */
  unstored(): Packet[] {
    const key = this.packets.find(({ kind, timeMs }) => kind === 'key' && timeMs >= this.doneMs);
    if (!key) return [];
    return [key, ...this.packets.filter((packet) => packet !== key && packet.timeMs >= key.timeMs)];
  }

  private dropBefore(doneMs: number): void {
    const key = this.packets.filter(({ kind, timeMs }) => kind === 'key' && timeMs <= doneMs).pop();
    this.doneMs = doneMs;
    if (key) this.packets = this.packets.filter(({ timeMs }) => timeMs >= key.timeMs);
  }
}
