// Whether a frame may play. With `autoplay=0` it waits for a click, or for its page's command.
import { signal } from '@preact/signals';
import { flag } from './options';

export const isStarted = signal(flag(new URLSearchParams(location.search), 'autoplay', true));
