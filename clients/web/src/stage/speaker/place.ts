// What the browser keeps of a speaker's visit to a channel's stage.
import { recall, remember } from '../../app/store';

export type Source = 'camera' | 'microphone';

export interface Devices {
  /** Missing: none is open. */
  source?: Source;
  isMuted: boolean;
}

/** The key outlasts the tab, so a speaker who has closed it can return to their seat. */
export const keptKey = (channel: string) => recall(`stage.${channel}`) ?? undefined;

export function keepKey(channel: string, key: string | undefined): void {
  remember(`stage.${channel}`, key ?? null);
}

/** Only this tab knows them, and only while it is in the talk. */
export function keepDevices(channel: string, devices: Devices | undefined): void {
  try {
    if (devices) sessionStorage.setItem(`weir.stage.${channel}`, JSON.stringify(devices));
    else sessionStorage.removeItem(`weir.stage.${channel}`);
  } catch {
    // Storage is forbidden, so a reload will ask for a click.
  }
}

/** Undefined unless this page was reloaded during the talk. */
export function devicesBeforeReload(channel: string): Devices | undefined {
  const [entry] = performance.getEntriesByType('navigation') as PerformanceNavigationTiming[];
  if (entry?.type !== 'reload' || new URL(entry.name).pathname !== location.pathname)
    return undefined;
  try {
    const text = sessionStorage.getItem(`weir.stage.${channel}`);
    return text === null ? undefined : (JSON.parse(text) as Devices);
  } catch {
    return undefined;
  }
}
