// What the forms that share one Save know of each other.
import { createContext } from 'preact';
import type { Edits } from './edits';

export type Outcome = 'saved' | 'failed' | 'cancelled';

export interface Member {
  edits: Edits;
  /** Marks the invalid fields. true: there is none. */
  check(): boolean;
  save(): Promise<Outcome>;
}

export interface Group {
  /** The result ends the membership. */
  join(member: Member): () => void;
  save(): Promise<void>;
}

export const GroupContext = createContext<Group | undefined>(undefined);
