// Counts how often one screen has replaced another. It changes before the old screen is removed.
import { signal } from '@preact/signals';

export const screenChanges = signal(0);
