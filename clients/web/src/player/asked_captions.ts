// The captions that a frame's URL asks for: a language, or on or off.
import { signal } from '@preact/signals';

/** It applies until the viewer chooses, and is not remembered. */
export const askedCaptions = signal<string | boolean | undefined>(undefined);
