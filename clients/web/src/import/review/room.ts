// Whether the selected videos fit the storage limits, and whether those would delete videos.
import { span } from '../../app/format';
import type { AccountStorage, StorageUse } from '../../net/api';
import { MIB, size } from '../../storage/size';
import { t } from '../../text';
import type { Totals } from './rows';

const DAY_S = 86_400;

export interface Limits {
  channel: StorageUse;
  /** Only its owner can read it. */
  account?: AccountStorage;
  /** Of one upload. */
  maxBytes: number;
}

export interface RoomNote {
  text: string;
  isWarning: boolean;
}

const usedBy = (use: StorageUse | AccountStorage) => use.counted_bytes ?? use.bytes;

/** 0 is no limit. Without any, the result is Infinity. */
const lowest = (...limits: number[]) => Math.min(...limits.filter((limit) => limit > 0));

function freeBytes({ channel, account }: Limits): number {
  const ofChannel = lowest(channel.quota_mib, channel.retain_mib) * MIB - usedBy(channel);
  const ofAccount = account?.budget_bytes ? account.budget_bytes - usedBy(account) : Infinity;
  return Math.max(0, Math.min(ofChannel, ofAccount));
}

export function roomNotes(limits: Limits, { videos, newBytes, largest }: Totals): RoomNote[] {
  const { channel, maxBytes } = limits;
  const notes: RoomNote[] = [];
  const warn = (text: string) => notes.push({ text, isWarning: true });
  if (videos === 0) return notes;
  const free = freeBytes(limits);
  if (newBytes > free) warn(t.importTooLittleRoom(size(free)));
  else if (free < Infinity) notes.push({ text: t.importRoom(size(free)), isWarning: false });
  if (largest > maxBytes) warn(t.importFilesTooLarge(size(maxBytes)));
  const days = lowest(channel.retain_days, channel.cluster_retain_days);
  if (days < Infinity) warn(t.importExpires(span(days * DAY_S)));
  // Other channels count too, so even a small import can reach the site's limit.
  const siteBytes = (channel.cluster_retain_gib ?? 0) * 1024 * MIB;
  if (siteBytes > 0) {
    const used = Math.max(usedBy(channel), usedBy(limits.account ?? channel));
    notes.push({
      text: t.importSiteLimit(size(siteBytes)),
      isWarning: used + newBytes > siteBytes,
    });
  }
  return notes;
}
