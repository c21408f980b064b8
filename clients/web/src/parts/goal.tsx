// What a channel collects for, and how far it is.
import { useChannelState } from '../app/channel_state';
import { money } from '../app/format';
import { json, type ChannelGoal, type Goal } from '../net/api';
import { t } from '../text';

const REFRESH_MS = 15_000;

export async function goalOf(channel: string, isRefresh = false): Promise<Goal | null> {
  return (await json<ChannelGoal>(`/api/channels/${channel}/goal`, isRefresh))?.goal ?? null;
}

export function GoalBar({ channel }: { channel: string }) {
  const { value: goal } = useChannelState(
    channel,
    (isRefresh) => goalOf(channel, isRefresh),
    REFRESH_MS,
  );
  if (!goal) return null;
  const paid = Math.max(0, goal.paid_minor);
  return (
    <div class="box stack">
      <h2>
        <bdi>{goal.title}</bdi>
      </h2>
      <progress aria-label={goal.title} max={goal.minor} value={Math.min(paid, goal.minor)} />
      <p class="num muted">{t.ofGoal(money(paid, goal), money(goal.minor, goal))}</p>
    </div>
  );
}
