// Sends files, one at a time. It goes on while the user visits other screens.
import { signal } from '@preact/signals';
import { Sender, type SenderHost, type UploadProgress } from 'weir-client/upload/sender';
import { transferWithProgress } from 'weir-client/upload/transfer';
import { uploadsPath } from 'weir-client/upload/tus';
import { ask, usualOrigin, type UploadList } from '../net/api';
import * as nodes from '../net/nodes';
import { passFor } from '../net/pass';
import type { Why } from '../parts/problem';

export interface Sending {
  channel: string;
  file: File;
  /** Once a node has created the upload. */
  id?: string;
  sent: number;
  /** `queued` waits for the files before it. */
  state: 'queued' | UploadProgress['state'];
  failure?: Why;
  stop: AbortController;
}

export const sendings = signal<Sending[]>([]);
/** The channels to which this tab is sending an import. */
export const importing = signal<string[]>([]);
let queue = Promise.resolve();

function update(s: Sending, change: Partial<Sending>): void {
  Object.assign(s, change);
  sendings.value = [...sendings.value];
}

export function forget(s: Sending): void {
  s.stop.abort();
  sendings.value = sendings.value.filter((other) => other !== s);
}

export function hostFor(channel: string): SenderHost {
  return {
    network: nodes.network,
    transfer: transferWithProgress,
    logIn(origin): Record<string, string> {
      const bearer = passFor(origin);
      return bearer === undefined ? {} : { Authorization: `Bearer ${bearer}` };
    },
    answers: nodes.answers,
    origin: usualOrigin,
    failed: nodes.failed,
    async list() {
      const list = await ask<UploadList>('GET', uploadsPath(channel));
      return list.ok ? list.value.uploads : [];
    },
    patienceMs: Infinity, // the user sees the interruption, and can cancel
  };
}

function sendWhole(s: Sending): Promise<Why | undefined> {
  const onProgress = (progress: UploadProgress) => update(s, progress);
  return new Sender(hostFor(s.channel), s.channel, s.file, { onProgress }, s.stop.signal).run();
}

const confirmLeaving = (event: Event) => event.preventDefault();

export function send(channel: string, file: File): void {
  const s: Sending = { channel, file, sent: 0, state: 'queued', stop: new AbortController() };
  const others = sendings.value.filter((other) => !other.failure || other.file.name !== file.name);
  sendings.value = [...others, s];
  queue = queue.then(async () => {
    if (s.stop.signal.aborted) return;
    addEventListener('beforeunload', confirmLeaving);
    const failure = await sendWhole(s);
    removeEventListener('beforeunload', confirmLeaving);
    if (failure) update(s, { failure });
    else forget(s);
  });
}
