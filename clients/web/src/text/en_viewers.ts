// The texts for finding and supporting channels, and for handling a wave of spam.
import { some } from './forms';

const n = (x: number, one: string, other: string): string => some('en', x, { one, other });

export const viewers = {
  followedChannels: 'Channels you follow',
  followNobody: 'You follow no channel yet.',
  everyChannel: 'All channels',
  recentBroadcasts: 'Recent broadcasts',
  recentClips: 'Recent clips',
  momentAgo: 'a moment ago',
  play: 'Play',
  startAt: (time: string) => `Start at ${time}`,
  connected: 'Connected',
  tokenText: 'Paste a token from the Tokens tab of your account, for example in a dock of OBS.',
  noKey: 'You have no stream key yet. Create one, and paste it into OBS.',

  subscribed: 'Subscribed',
  youSubscribe: (tier: number) => `You are a subscriber at tier ${tier}`,
  manageSubscription: 'Change or stop it',
  tipFor: (who: string) => `A tip for ${who}`,
  benefits: (emotes: number) => {
    const own = emotes > 0 ? `${n(emotes, '# emote', '# emotes')}, ` : '';
    return `A badge, ${own}and chat when it is for subscribers only`;
  },
  subscribedAt: (user: string, tier: number) => `${user} subscribed at tier ${tier}`,

  contestKinds: { poll: 'Poll', prediction: 'Prediction' },
  predictionText: 'Choose an outcome, then stake points on it.',
  placeStake: 'Confirm',

  removeAll: 'Remove all',
  removeAllSure: 'Remove all messages that wait?',
  banByPhrase: 'Ban by phrase',
  banByPhraseText:
    'This looks at the waiting messages and at the last 100 lines of the chat. ' +
    'Your team and VIPs are left out.',
  phrase: 'Phrase',
  findAuthors: 'Find',
  authorsFound: (x: number) => n(x, '# person wrote it.', '# people wrote it.'),
  banChosen: 'Ban the ticked people',

  deleteBroadcast: 'Delete the recording',
  clipsStay: (x: number) =>
    n(
      x,
      '# clip was made of it. It stays public unless you delete it too.',
      '# clips were made of it. They stay public unless you delete them too.',
    ),
  trash: 'Trash',
  trashText: (time: string) =>
    `From the trash, you can restore it for ${time}. Nobody can undo deleting it for good.`,
  moveToTrash: 'Move to the trash',
  movedToTrash: 'Moved to the trash',
  clipsHaveNoTrash: "Deleted clips can't be restored.",
  keptUntil: (time: string) => `Kept until ${time}`,
  removedByStaff: 'Removed by the staff',
  restoreIt: 'Restore',
  restored: 'Restored',
  eraseNow: 'Erase now',
  deleteClipsToo: 'Delete its clips too',

  /** Refusals of the API, by their code and the first words of their message. */
  problemsAbout: {
    'not_found user': 'Nobody has this name. Check its spelling.',
    'not_found channel': 'No channel has this name. Check its spelling.',
    'malformed tags':
      'Use up to 10 short tags. Each may have 25 Latin letters, or about 10 of another script.',
    'malformed category': 'The category is too long.',
    'malformed description': 'The description is too long.',
  } as Record<string, string>,
};
