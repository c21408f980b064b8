// The parts of the studio's first page that load when they are shown.
import { later } from '../../parts/later';
import { withTexts } from '../../text';

const Nothing = () => null;

export const About = later(
  async () => (await withTexts('about', import('../about'))).About,
  Nothing,
);
export const BrowserStudio = later(
  async () => (await withTexts('panel', import('../../studio/panel'))).Panel,
  Nothing,
);
export const Key = later(async () => (await withTexts('key', import('../key'))).Key, Nothing);
export const LiveAudienceNote = later(
  async () => (await withTexts('note', import('../../audience/note'))).LiveAudienceNote,
  Nothing,
);
export const OutageNote = later(
  async () => (await withTexts('outage', import('../outage'))).OutageNote,
  Nothing,
);
export const PlaybackFigures = later(
  async () => (await withTexts('playback', import('../../parts/playback'))).PlaybackFigures,
  Nothing,
);
export const Restream = later(
  async () => (await withTexts('restream', import('../restream'))).Restream,
  Nothing,
);
export const StageBox = later(
  async () => (await withTexts('host_box', import('../../stage/host/host_box'))).HostBox,
  Nothing,
);
export const Source = later(
  async () => (await withTexts('source', import('../source'))).Source,
  Nothing,
);
