import { useLoaded } from '../app/hooks';
import { ask, type StreamSettings } from '../net/api';

export const useSettings = (channel: string) =>
  useLoaded(() => ask<StreamSettings>('GET', `/api/channels/${channel}/stream-settings`), channel)
    .value;
