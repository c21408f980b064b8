// The texts of rewind, clips, cuts and storage in English.

export const recordings = {
  replay: 'Chat, as it was', replayText: 'It follows the picture. Click a time to go there.', liveChat: 'Show the live chat',
  chapters: 'Chapters', nowPlaying: 'now playing', busyChat: 'Busy chat', away: (time: string) => `You were away for ${time}.`,
  catchUp: 'Catch up', clip: 'Clip', clips: 'Clips', makeClip: 'Make a clip', watchClip: 'Watch the clip', moreClips: 'More clips',
  noClips: 'No clips yet.', noClip: 'There is no such clip', clippedBy: (user: string) => `Clipped by ${user}`,
  wholeBroadcast: 'See the whole broadcast', deleteClipSure: 'Delete this clip permanently?', from: 'From', upTo: 'To',
  cutLast: (time: string) => `Cut the last ${time}`, cutRange: 'Cut a part', cutAsk: 'Was something private in the picture?',
  cutText: 'It goes from rewind, recording, clips and thumbnails, on every machine, permanently. Live viewers have seen it already.',
  cutNow: 'Cut it everywhere, now', cutDone: 'It is cut.', wasCut: 'Removed', exportMp4: 'Export as MP4', downloadMp4: 'Download MP4',
  badRange: 'Enter a start and a later end, such as 1:05 and 1:30.', badLimit: 'Enter numbers without units.',
  storage: 'Storage', siteLimit: 'Limit of this site', keepDays: 'Days to keep', keepGib: 'GiB to keep',
  keepHint: 'Recordings beyond a limit are deleted at once, oldest first. Clips stay. Empty: no limit.', allowClips: 'Allow new clips',
};
