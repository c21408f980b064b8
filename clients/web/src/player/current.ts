// What the page's one player plays now. Importing this file does not load the player.
import { signal } from '@preact/signals';
import type { Playing } from './playing';

export type { About, Playing } from './playing';

export const current = signal<Playing | undefined>(undefined);
