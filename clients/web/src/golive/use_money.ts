// Whether a channel needs the pages about money.
import { useLoaded } from '../app/hooks';
import { ask, site, type Earnings } from '../net/api';

async function hasMoney(channel: string): Promise<boolean> {
  if ((await site()).payments) return true;
  const earned = await ask<Earnings>('GET', `/api/channels/${channel}/earnings`);
  return !earned.ok || earned.value.lines.length > 0; // a failure must not hide earnings
}

/** True for its owner, if the site sells something or the channel has earned money before. */
export function useMoney(channel: string, isOwner: boolean): boolean {
  return (
    useLoaded(async () => isOwner && hasMoney(channel), `${channel} ${isOwner}`).value === true
  );
}
