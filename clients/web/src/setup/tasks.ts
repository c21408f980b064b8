// The requests that set up a site for its purpose. Each can be repeated.
import { loadMe, me } from '../app/session';
import { ask, type Result } from '../net/api';
import type { Organisation } from './organisation';
import type { Preset } from './purposes';

const SETTINGS = '/api/admin/site/settings';

export interface Task {
  name: 'people' | 'privacy' | 'channel' | 'organisation' | 'home';
  run: () => Promise<Result<unknown>>;
}

async function createChannel(name: string): Promise<Result<unknown>> {
  const answer = await ask('POST', '/api/channels', { name });
  await loadMe();
  // The response to an earlier attempt may have been lost.
  return me.value?.channels.includes(name) ? { ok: true, value: {} } : answer;
}

function describeChannel({ channel, shownName, hasChat }: Organisation) {
  const settings = { shown_name: shownName, chat_off: !hasChat };
  return ask('PUT', `/api/channels/${channel}/settings`, settings);
}

/** A task runs only after the earlier ones succeed, so a school's channel is never public. */
export function tasksOf(preset: Preset, user: string, organisation?: Organisation): Task[] {
  const { purpose, isPrivate, signup, streamers } = preset;
  const channel = organisation?.channel ?? user;
  const teachersInvite = signup === 'invitation' && { group_signup: 'owners' };
  const people = { purpose, signup, streamers, ...teachersInvite };
  const tasks: Task[] = [
    { name: 'people', run: () => ask('PUT', SETTINGS, people) },
    { name: 'privacy', run: () => ask('PUT', '/api/admin/audience', { private: isPrivate }) },
    { name: 'channel', run: () => createChannel(channel) },
  ];
  if (organisation) tasks.push({ name: 'organisation', run: () => describeChannel(organisation) });
  if (purpose !== 'streamer') return tasks;
  return [...tasks, { name: 'home', run: () => ask('PUT', SETTINGS, { home_channel: channel }) }];
}
