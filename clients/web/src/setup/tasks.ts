// The requests that set up a site for its purpose. Each can be repeated.
import { loadMe, me } from '../app/session';
import { ask, type Result } from '../net/api';
import type { Preset, Purpose } from './purposes';

const SETTINGS = '/api/admin/site/settings';

export interface Task {
  name: 'people' | 'privacy' | 'channel' | 'home';
  run: () => Promise<Result<unknown>>;
}

async function createChannel(user: string): Promise<Result<unknown>> {
  const answer = await ask('POST', '/api/channels', {});
  await loadMe();
  // The response to an earlier attempt may have been lost.
  return me.value?.channels.includes(user) ? { ok: true, value: {} } : answer;
}

/** A task runs only after the earlier ones succeed, so a school's channel is never public. */
export function tasksOf(purpose: Purpose, preset: Preset, user: string): Task[] {
  const { isPrivate, signup, streamers } = preset;
  const teachersInvite = signup === 'invitation' && { group_signup: 'owners' };
  const people = { purpose, signup, streamers, ...teachersInvite };
  const tasks: Task[] = [
    { name: 'people', run: () => ask('PUT', SETTINGS, people) },
    { name: 'privacy', run: () => ask('PUT', '/api/admin/audience', { private: isPrivate }) },
    { name: 'channel', run: () => createChannel(user) },
  ];
  if (purpose !== 'streamer') return tasks;
  return [...tasks, { name: 'home', run: () => ask('PUT', SETTINGS, { home_channel: user }) }];
}
