import type { Broadcast } from '../net/api';

/** An upload that its owner has not published yet. */
export const isDraft = (one: Pick<Broadcast, 'uploaded' | 'audience'>) =>
  one.uploaded === true && one.audience === 'invited';
