// The transcript's code and texts load when it is first opened.
import { later } from '../parts/later';
import { withTexts } from '../text';

export const Transcript = later(
  async () => (await withTexts('transcript', import('./transcript'))).Transcript,
  () => null,
);
