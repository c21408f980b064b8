// An owner can invite users without asking them. A user can hide such a channel in this browser.
import { computed, signal } from '@preact/signals';
import { expectedUser } from './session';
import { recall, remember } from './store';

const key = computed(() => `hidden_channels.${expectedUser() ?? ''}`);
const stored = computed(() => signal(recall(key.value)?.split(' ') ?? []));

export const hiddenChannels = computed(() => stored.value.value);
export const isShown = (channel: string) => !hiddenChannels.value.includes(channel);

export function setHiddenChannels(channels: string[]): void {
  stored.peek().value = channels;
  remember(key.peek(), channels.join(' ') || null);
}
