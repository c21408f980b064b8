// What a room sends (docs/reference/chat.md).

export interface Badge {
  kind: 'owner' | 'staff' | 'moderator' | 'vip' | 'sub' | 'gifter';
  tier?: number;
  months?: number;
}

export interface Head {
  room: string;
  offset: number;
  time: number;
}
export interface Message extends Head {
  type: 'message';
  user: string;
  display_name: string;
  shown_name?: string;
  text: string;
  nonce: string;
  badges: Badge[];
  color?: string;
  style?: 'action' | 'announcement';
  first?: boolean;
  emotes?: string[];
  reply?: { target: number; user: string; text: string };
  deleted_by?: string;
}
export interface Notice extends Head {
  type: 'notice';
  kind: string;
  user: string;
  text: string;
  tier: number;
  months: number;
  /** Of a gift: its months, and who paid; '' for an anonymous one. */
  gift?: number;
  by?: string;
  /** Of gifts to the room: how many were bought together, and which one this is. */
  count?: number;
  index?: number;
  /** Of a subscription. Like the fields of a tip, it is absent while `text` is empty. */
  cause?: 'first' | 'renewal' | 'tier_change' | 'gift';
  /** Of a tip: `minor / 10 ** digits` of `currency`, and the payer's own words. */
  minor?: number;
  currency?: string;
  digits?: number;
  message?: string;
  /** `user` is then the channel. */
  anonymous?: boolean;
  deleted_by?: string;
}
export interface Ban extends Head {
  type: 'ban' | 'unban';
  user: string;
  by: string;
  reason?: string;
  seconds?: number;
  /** When it ends, ms; 0: never. */
  until?: number;
}
export interface Deleted extends Head {
  type: 'deleted';
  user?: string;
  target: number;
  by: string;
}
export interface Restored extends Head {
  type: 'restored';
  target: number;
  text: string;
  by: string;
}
export interface Slow extends Head {
  type: 'slow';
  seconds: number;
  by: string;
}
export interface Setting extends Head {
  type: 'setting';
  setting: string;
  value: number;
  by: string;
}
/** A row of the ban list. */
export interface Banned {
  user: string;
  by: string;
  reason: string;
  time: number;
  until: number;
}
export interface Pin {
  type: 'pin';
  target: number;
  user: string;
  text: string;
  /** The channel's emotes in the text that its author may use. */
  emotes?: string[];
  by: string;
}
export interface Emote {
  type: 'emote';
  name: string;
  tier: number;
  removed: boolean;
  version: number;
}
export interface Contest {
  type: 'poll' | 'prediction';
  id: number;
  title: string;
  options: string[];
  ends: number;
  status: 'open' | 'closed' | 'resolved' | 'cancelled';
  votes: number[];
  points: number[];
  winner: number;
}
export interface Purged {
  type: 'purged';
  user: string;
  by: string;
}
export type RoomEvent =
  | Message
  | Notice
  | Ban
  | Deleted
  | Restored
  | Slow
  | Setting
  | (Head &
      (
        | Pin
        | Emote
        | Contest
        | Purged
        | { type: 'undone'; changes: RoomEvent[] }
        | { type: 'raid' | 'raided'; channel: string; viewers: number }
        | { type: 'follow'; user: string; again: boolean }
        | { type: 'stream_start' | 'stream_end'; broadcast: string }
        | { type: 'title'; title: string; category: string }
        | { type: 'test_alert'; kind?: string }
        | { type: 'sampled'; skipped: number }
      ));

/** A user may send `burst` messages at once, and then one every `interval_ms`. */
export interface Pace {
  burst: number;
  interval_ms: number;
}

/** The answer to `state`. */
export interface State {
  now: number;
  user: string;
  display_name: string;
  role: '' | Badge['kind'];
  tier: number;
  points: number;
  color: string;
  muted: string[];
  /** Not from nodes before 0.6. */
  pace?: Pace;
  /** While the user is banned in this room. */
  ban?: { until: number; reason: string };
  votes: { id: number; option: number; points: number }[];
  items: (Pin | Emote | Contest)[];
}

export interface Filter {
  type: 'filter';
  pattern: string;
  regex: boolean;
  exceptions: string[];
  action: 'hold' | 'block' | 'off';
}
export interface SharedBans {
  type: 'ban_list';
  channel: string;
  on: boolean;
}
/** An entry of the moderation log. */
export type Action = Head & { by: string; undone_by: string } & (
    | Ban
    | Deleted
    | Restored
    | Slow
    | Setting
    | Pin
    | Purged
    | Filter
    | SharedBans
    | { type: 'review'; allow: boolean; user: string; text: string }
    | { type: 'decide'; status: Contest['status'] }
    | {
        type: 'stage';
        action: 'invite' | 'mute' | 'unmute' | 'remove';
        speaker: number;
        user: string;
      }
  );
export interface Page<T> {
  items: T[];
  more: boolean;
}

/**
 * These are not part of the room's sequence. The log, the held messages or a role have changed,
 * one's own held message was reviewed, or the host has invited the user to the stage.
 */
export type Hint =
  | { type: 'moderation' }
  | { type: 'role_changed' }
  | { type: 'invited' }
  | { type: 'reviewed'; allow: boolean };
