// What a room shows beside its lines, as signals. The answer to `state` sets them, and events keep them current.
import { computed, signal } from '@preact/signals';
import { readsEnglish, t } from '../text';
import type { Contest, Emote, Pin, RoomEvent, State } from 'weir-client/chat/events';
import type { Refusal } from 'weir-client/chat/answers';
import type { Outcome } from 'weir-client/chat/questions';
import { changedSetting } from './settings';

const NAMES_KEPT = 300;
const GATHER_MS = 300;
const SHORT_WAIT_MS = 2000;

export function refusalText(why: Refusal): string {
  const known = t.refusals[why.code] ?? (readsEnglish() ? undefined : t.chatErrors[why.code]);
  if (known === undefined) return why.message.charAt(0).toUpperCase() + why.message.slice(1);
  return why.reason ? `${known} ${t.reason}: ${why.reason}` : known;
}

export class RoomState {
  readonly you = signal<State | undefined>(undefined);
  readonly moderates = computed(() =>
    ['owner', 'staff', 'moderator'].includes(this.you.value?.role ?? ''),
  );
  readonly settings = signal<Record<string, number>>({});
  readonly pin = signal<Pin | undefined>(undefined);
  readonly contests = signal<Partial<Record<Contest['type'], Contest>>>({});
  readonly emotes = signal<Emote[]>([]);
  readonly raid = signal<{ channel: string; time: number } | undefined>(undefined);
  /** Why the owner is asked before a raid that was typed as a command. */
  readonly raidQuestion = signal<{ doubt: string; raid(): void } | undefined>(undefined);
  /** The event that arrived last, also from the history. */
  readonly newest = signal<RoomEvent | undefined>(undefined);
  readonly sampledAt = signal(0);
  /** Grows when moderators' lists must be loaded again. */
  readonly revision = signal(0);
  readonly dialog = signal<'preferences' | 'tools' | 'commands' | 'many' | 'bans' | undefined>(
    undefined,
  );
  /** Whose card is open, and from which message. */
  readonly card = signal<{ user: string; offset?: number } | undefined>(undefined);
  /** Who wrote lately, the newest last. */
  readonly names = new Set<string>();
  private aheadMs = 0; // of the node's clock
  private gathering = 0;

  constructor(
    readonly name: string,
    private readonly request: <T>(command: object) => Promise<Outcome<T>>,
  ) {}

  /** By the node's clock. */
  now(): number {
    return Date.now() + this.aheadMs;
  }

  /** Waits once if the request came a moment too soon. */
  async ask<T = object>(command: object): Promise<Outcome<T>> {
    const first = await this.request<T>(command);
    if (first.ok || first.code !== 'rate_limited' || (first.retry_ms ?? Infinity) > SHORT_WAIT_MS)
      return first;
    await new Promise((done) => {
      setTimeout(done, first.retry_ms! + 20);
    });
    return this.request<T>(command);
  }

  async load(): Promise<void> {
    const answer = await this.ask<State>({ type: 'state' });
    if (!answer.ok) return;
    this.aheadMs = answer.value.now - Date.now();
    this.you.value = answer.value;
    this.pin.value = undefined;
    this.emotes.value = [];
    this.contests.value = {};
    answer.value.items.forEach((item) => this.take(item));
  }

  revise(): void {
    this.gathering ||= window.setTimeout(
      () => {
        this.gathering = 0;
        this.revision.value++;
      },
      this.revision.value === 0 ? 0 : GATHER_MS,
    );
  }

  mayUse(emote: Emote): boolean {
    return this.you.value?.role === 'owner' || emote.tier <= (this.you.value?.tier ?? 0);
  }

  /** The names of the emotes that the user may use. */
  usableEmotes(): string[] {
    return this.emotes.value.filter((emote) => this.mayUse(emote)).map(({ name }) => name);
  }

  emoteUrl(name: string): string {
    return `/api/channels/${this.name}/emotes/${name}?v=${this.emotes.peek().find((e) => e.name === name)?.version ?? 0}`;
  }

  /** `isNew`: it happened after the room was first joined. */
  event(e: RoomEvent, isNew: boolean): void {
    this.newest.value = e;
    if (e.type === 'message') {
      this.names.delete(e.user);
      if (this.names.add(e.user).size > NAMES_KEPT)
        this.names.delete(this.names.values().next().value!);
    }
    if (!isNew) return;
    const [you, pin, changed] = [this.you.value, this.pin.value, changedSetting(e)];
    if (changed) this.settings.value = { ...this.settings.value, [changed[0]]: changed[1] };
    if (e.type === 'pin' || e.type === 'emote' || e.type === 'poll' || e.type === 'prediction')
      this.take(e);
    if (
      (e.type === 'deleted' && e.target === pin?.target) ||
      (e.type === 'purged' && ['', pin?.user].includes(e.user))
    )
      this.pin.value = undefined;
    if ((e.type === 'ban' || e.type === 'unban') && this.dialog.value === 'bans') this.revise();
    if (e.type === 'raid') this.raid.value = e;
    if (e.type === 'sampled') this.sampledAt.value = this.now();
    const isPaid =
      e.type === 'prediction' &&
      ['resolved', 'cancelled'].includes(e.status) &&
      you?.votes.some((v) => v.id === e.id);
    if (isPaid || (e.type === 'notice' && e.user === you?.user)) void this.load();
  }

  private take(item: Pin | Emote | Contest): void {
    if (item.type === 'pin') this.pin.value = item.text === '' ? undefined : item;
    else if (item.type === 'emote')
      this.emotes.value = [...this.emotes.value.filter((e) => e.name !== item.name), item].filter(
        (e) => !e.removed,
      );
    else this.contests.value = { ...this.contests.value, [item.type]: item };
  }
}
