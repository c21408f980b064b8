// The question before edits are lost.
import { t } from '../text';

export interface Unsaved {
  isChanged(): boolean;
  /** The user is not asked again. If the form stays after all, it can still be saved. */
  isAbandoned: boolean;
}

const guarded = new Map<Element, Unsaved>();

function changedIn(area: Node): Unsaved[] {
  return [...guarded]
    .filter(([element, edits]) => area.contains(element) && edits.isChanged() && !edits.isAbandoned)
    .map(([, edits]) => edits);
}

export const hasUnsaved = (area: Node) => changedIn(area).length > 0;

function beforeUnload(event: Event): void {
  if (hasUnsaved(document)) event.preventDefault();
}

/** Guards the edits in `element` until the result is called. */
export function guardEdits(element: Element, edits: Unsaved): () => void {
  guarded.set(element, edits);
  addEventListener('beforeunload', beforeUnload);
  return () => {
    guarded.delete(element);
    if (guarded.size === 0) removeEventListener('beforeunload', beforeUnload);
  };
}

/** Asks the user if `area`, by default the whole page, has unsaved edits. */
export function mayLeave(area?: Node | null): boolean {
  const changed = changedIn(area ?? document);
  if (changed.length > 0 && !confirm(t.discardEdits)) return false;
  for (const edits of changed) edits.isAbandoned = true;
  return true;
}
