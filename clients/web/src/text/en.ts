// All texts of the interface in English. Another language is a file like this one with the same members.
import { chat } from './en_chat';
import { playback } from './en_playback';
import { recordings } from './en_recordings';
import { staff } from './en_staff';
import { viewers } from './en_viewers';
import { some, number } from './forms';

const n = (x: number, one: string, other: string): string => some('en', x, { one, other });

type Two = [string, string];

export const en = {
  // Units
  seconds: 's', minutes: 'min', hours: 'h', days: 'd',

  // The head of the page
  home: 'Home', watch: 'Watch', goLive: 'Go live', search: 'Search', skip: 'Skip to the content', mainMenu: 'Main', settings: 'Settings',
  theme: 'Dark or light', account: 'Account', moderate: 'Moderate', administration: 'Administration', yourMenu: 'Your menu', logIn: 'Log in',
  logOut: 'Log out', news: 'News', notifications: 'Notifications', noNews: 'No channel that you follow is live.',
  newsNew: (x: number) => `News, ${number('en', x)} new`, yourChannel: (name: string) => `Your channel ${name}`,
  isLive: (who: string) => `${who} is live`,

  // Everywhere
  save: 'Save', saved: 'Saved', close: 'Close', cancel: 'Cancel', remove: 'Remove', delete: 'Delete', deleted: 'Deleted', edit: 'Edit', add: 'Add', undo: 'Undo',
  change: 'Change', show: 'Show', more: 'More', next: 'Next', previous: 'Previous', done: 'Done', wait: 'One moment…', loading: 'Loading…', copied: 'Copied',
  copyFailed: 'The browser does not allow copying here. Select the text instead.', copyThis: (what: string) => `Copy: ${what}`, optional: '(optional)',
  name: 'Name', role: 'Role', since: 'Since', link: 'Link', share: 'Share', embedCode: 'For your own page', title: 'Title', language: 'Language', tags: 'Tags',
  category: 'Category', categories: 'Categories', channel: 'Channel', channels: 'Channels', description: 'Description', server: 'Server',

  // Lists of channels
  live: 'Live', liveNow: 'Live now', liveWatching: 'Live, watching:', liveFollowed: 'Live, from channels you follow', tellMe: 'Notify me',
  everyoneLive: 'All live channels', allLive: 'All live channels', order: 'Order', mostWatched: 'Most watched', justStarted: 'Just started',
  smallRooms: 'Small rooms', smallRoomsText: 'Where the streamer can read what you write', anyLanguage: 'Any language',
  watching: (x: number) => `${number('en', x)} watching`, watched: (x: number) => `${number('en', x)} watched`,
  channelsLive: (x: number) => n(x, '# channel live', '# channels live'), showMore: (x: string) => `Show more (${x})`,
  nobodyLive: 'Nobody is live right now', nobodyLiveText: 'When a channel goes live, it appears here by itself.',
  nobodyHereText: 'No live channel has this category at the moment.',
  resultsFor: 'Results for', nothingFound: 'Nothing found', didYouMean: 'Did you mean',

  // A channel
  follow: 'Follow', following: 'Following', followers: (x: number) => n(x, '# follower', '# followers'), forTime: (x: string) => `for ${x}`, manage: 'Manage',
  about: 'About', aboutTab: 'About', noDescription: 'This channel has no description yet.', pastBroadcasts: 'Past broadcasts', moreOf: 'More from',
  noBroadcasts: 'No past broadcasts', noBroadcastsText: 'After a broadcast, its recording is here.', starting: 'Starting…',
  isOffline: (who: string) => `${who} is offline`, startsHere: 'This page starts playing when the stream begins.', lastLive: (when: string) => `Last live ${when}`,
  noChannel: 'No such channel', noChannelText: 'Perhaps its name is spelled differently.', noBroadcast: 'No such broadcast',
  noBroadcastText: 'It may have been deleted.', toChannel: 'To the channel', onWeir: (who: string) => `${who} on Weir`,
  lost: 'No such page', lostText: 'This address is no channel, broadcast or page.',

  // Subscriptions
  subscribe: 'Subscribe', subscribeTo: (who: string) => `Subscribe to ${who}`, forWhom: 'For whom', forMe: 'For me', asGift: 'As a gift', tier: 'Tier',
  tierOf: (x: number) => `Tier ${x}`, currency: 'Currency', toWhom: 'Name of the user', payMonthly: (x: string) => `Pay ${x} a month`, payOnce: (x: string) => `Pay ${x}`,
  monthlyText: 'Each month until you stop it in your account.', giftText: 'One month. It ends by itself.', shareText: (x: number, who: string) => `${x}% goes to ${who}.`,
  thanks: 'Thank you for your support', subscriptions: 'Subscriptions', youSupport: 'You support', supportNobody: 'You have no subscriptions.',
  supportIncomplete: 'Some subscriptions may be missing here. Try again later.',
  monthsLong: (x: number) => n(x, '# month', '# months'), giftFrom: (who: string) => `a gift from ${who}`, renewsAt: (when: string) => `renews by ${when}`,
  endsAt: (when: string) => `ends ${when}`, stopPaying: 'Stop', keepPaying: 'Keep it',
  tierFor: (channel: string) => `Tier of ${channel}`, card: 'Card and invoices', goal: 'Goal', ofGoal: (paid: string, all: string) => `${paid} of ${all}`, nobodyNamed: 'Anonymous',
  tip: 'Tip', amount: 'Amount', tipText: 'Say something with it', anonymous: 'Do not show my name', onePerson: 'One person…',
  forRoom: (x: number) => n(x, 'Somebody who chats here', '# people who chat here'), giftBySomebody: 'a gift',
  earnings: 'Earnings', noEarnings: 'No earnings yet', noEarningsText: 'When somebody subscribes, the statement is here.', owed: 'You are owed', month: 'Month', asTable: 'Download the entries',
  what: 'What', howMany: 'How many', yours: 'Your part', sum: 'Earned',
  unpaidRenews: 'not paid now, and renews unless you stop it', perMonth: (x: string) => `${x} a month`,
  lines: { subscriptions: 'Subscriptions', gifts: 'Gifts', refunds: 'Paid back', payouts: 'Paid to you', tips: 'Tips', reversals: 'Disputes won' } as Record<string, string>,
  payouts: 'Payouts', owedToChannels: 'What channels are owed', nothingOwed: 'Nothing is owed.', wasPaid: 'Note a payment',
  formerOwner: (who: string, channel: string) => `${who}, earlier owner of ${channel}`,
  paidTo: (who: string, what: string) => `${what} to ${who}`, reference: 'Reference', referenceHint: 'Such as the number of the bank transfer',

  // When no node answers
  noAnswer: 'Weir does not answer', noAnswerText: 'Check your connection. The page tries again by itself.', noAnswerTrying: 'The site does not answer. Trying again…',
  tryNow: 'Try now',

  // The player
  player: 'Player', playOrPause: 'Play or pause (k)', back: (s: number) => `Back ${s} seconds (j)`, mute: 'Mute (m)', volume: 'Volume', position: 'Position',
  fullScreen: 'Full screen (f)', theatre: 'Theatre (t)', pictureInPicture: 'Picture in picture (i)', captions: 'Captions (c)', quality: 'Quality', auto: 'Auto',
  noCodec: 'This browser can’t show the video format of this stream. Try another browser.',
  soundOnly: 'Sound only', lowDelay: 'Lowest delay', soundTrack: (x: number) => `Sound track ${x}`,
  autoNow: (x: string) => `Auto (${x})`, toLive: 'Go to live', behind: (x: string) => `${x} behind`, latency: 'From the encoder to your screen',
  soundOn: 'Turn the sound on', stopped: 'The picture has stopped', stoppedText: 'It continues by itself.',

  // The chat
  chat: 'Chat', message: 'Message', messages: 'Messages', say: 'Say something kind', send: 'Send', chatWindow: 'Chat in its own window', via: (node: string) => `reconnected via ${node}`,
  connecting: 'connecting…', logInToWrite: 'Log in to write', useToken: 'Other ways to log in', chatToken: 'Chat token', notSentYet: 'Not sent yet', sending: 'sending…',
  waitsForConnection: 'waits for the connection', sendAgain: 'Send again', tooLong: (max: number) => `A message has at most ${max} characters.`,
  gap: 'Some messages are too old to show', owner: 'Owner', messageDeleted: 'message deleted', messageRemoved: 'message removed',
  subscriberFor: (tier: number, months: number) => `Subscriber, tier ${tier}, ${n(months, '# month', '# months')}`,
  newLines: (x: number) => `${number('en', x)} new`, report: 'Report', reportOf: (user: string) => `Report this message of ${user}`,
  reported: 'Reported to the staff. Thank you.', reportWhy: 'What is wrong here? The staff of this site will read it.',

  // Moderating
  bans: 'Bans', bansTitle: 'Who may not write here', bannedUsers: 'Banned users', nobodyBanned: 'Nobody is banned.', ban: 'Ban', unban: 'Unban',
  unbanUser: (user: string) => `Unban ${user}`, until: (when: string) => `until ${when}`, untilUnban: 'until you unban', byAt: (by: string, at: string) => `by ${by}, ${at}`,
  listLater: 'The chat is reconnecting. Open this list again in a moment.', deleteOf: (user: string) => `Delete this message of ${user}`,
  timeOutOf: (user: string, time: string) => `No messages of ${user} for ${time}`, banOf: (user: string) => `Ban ${user} until you unban`,
  wasBanned: (user: string) => `${user} was banned`, wasTimedOut: (user: string, time: string) => `${user} may not write for ${time}`,
  mayWriteAgain: (user: string) => `${user} may write again`, banned: (user: string) => `Banned ${user}.`, timedOut: (user: string, time: string) => `Timed out ${user} for ${time}.`,
  unbanned: (user: string) => `Unbanned ${user}.`, deletedMessage: 'Deleted the message.', restoredMessage: 'Restored the message.',
  notBanned: (user: string) => `${user} was not banned`, notUnbanned: (user: string) => `${user} was not unbanned`, notDeleted: 'The message was not deleted',
  notRestored: 'The message was not restored', notSet: 'The setting was not changed', actionWaits: 'Waits for the connection.',
  slowMode: 'Slow mode', slowOff: 'Slow mode off', slowOn: (time: string) => `Slow mode ${time}`, slowIsOff: 'Slow mode is off',
  slowIsOn: (time: string) => `Slow mode: one message every ${time}`, slowWait: (time: string) => `Slow mode: wait ${time}`,
  writeAgainIn: (time: string) => `You may write again in ${time}`, whoMayWrite: 'Who may write', everyoneMayWrite: 'Everyone may write', subscribersOnly: 'Subscribers only',
  whatWasDone: 'What was done', nothingYet: 'Nothing yet.',

  // Logging in
  welcomeBack: 'Welcome back', password: 'Password', showPassword: 'Show what I type', code: 'Code', codeHint: 'Six digits from your authenticator app',
  logInWith: (site: string) => `Log in with ${site}`, createAccount: 'Create an account', haveAccount: 'I have an account', forgot: 'Forgot your password?',
  signUp: 'Sign up', signUpTitle: 'Create an account', chooseName: 'Choose your name', nameHint: 'Letters a to z, digits and _', passwordHint: 'At least 8 characters. A sentence is fine.',
  email: 'E-mail', emailHint: 'To get back in, and for notifications that you ask for', setupCode: 'Setup code', setupCodeHint: 'Printed by', invitation: 'Invitation',
  setupTitle: 'Set up this site', setupText: 'Create the account of the first operator. The next page shows the stream key of your channel.',
  setupUsed: 'This site is set up', setupUsedText: 'It has an operator, so the link no longer works.',
  newPassword: 'New password', resetText: 'We send a link to your confirmed e-mail address.', sendLink: 'Send the link', linkSent: 'If the account has a confirmed address, a link is on its way.',
  noEmailText: 'Without an address, ask the people who run this site for a link.', confirmAddress: 'Confirm your address', confirming: 'Confirming…',
  confirmed: 'Your address is confirmed', notConfirmed: 'This did not work',
  signupModes: {
    open: 'Anyone may sign up.', invitation: 'Signing up needs an invitation.', closed: 'Signing up is closed. The people who run this site create accounts.',
    provider: 'New accounts come from the log-in service. Log in with it.',
  } as Record<string, string>,
  loginProblems: {
    suspended: 'This account is suspended.',
    denied: 'You did not allow the log-in.', expired: 'This took too long. Try again.',
    provider: 'The log-in service does not work at the moment. Try again later.', taken: 'Another account here uses this log-in already.',
    unavailable: 'The server is busy. Try again in a moment.',
  } as Record<string, string>,

  // The account
  profile: 'Profile', security: 'Security', tokens: 'Tokens', choosePicture: 'Choose a picture', createChannel: 'Create your channel',
  notVerified: 'Not confirmed yet: open the link in our mail.', takeAlong: 'Your data', takeAlongText: 'Everything stored about you, as a file.', download: 'Download',
  deleteAccount: 'Delete the account', deleteAccountText: 'Your personal data, channels and recordings are erased. Your name stays reserved. Nobody can undo this.',
  deleteForever: 'Delete for good', typeName: (name: string) => `Type your name: ${name}`, passwordText: 'A new one ends all other log-ins.', oldPassword: 'Present password',
  secondFactor: 'Second factor', factorAbout: 'A code from an app, besides the password.', factorText: 'Add this secret to an authenticator app, then type the code that it shows.',
  factorOff: 'The second factor is off', secret: 'Secret', openApp: 'Open the app', setUp: 'Set up', turnOn: 'Turn on', turnOff: 'Turn off',
  providerText: (site: string) => `Log in with your account at ${site}.`, connect: (site: string) => `Connect with ${site}`, disconnect: (site: string) => `Disconnect from ${site}`,
  loggedInAt: 'Where you are logged in', sinceDay: (day: string) => `since ${day}`, loggedOut: 'Logged out', logOutEverywhere: 'Log out everywhere',
  tokensText: 'For bots and programs of your own. Each can do only what you choose.', newToken: 'New token', noTokens: 'You have no tokens.', token: 'Token',
  shownOnce: 'Copy it now: it is shown only once.', makeToken: 'Create', tokenFor: 'What is it for?', mayDo: 'It may', lifetime: 'Valid for', noEnd: 'without end',
  daysLong: (x: number) => n(x, '# day', '# days'), revoke: 'Revoke', revoked: 'Revoked',
  scopes: { chat: 'chat', channel: 'manage your channels', account: 'read and change your account', admin: 'administer this site' } as Record<string, string>,
  tellMeLive: 'When a channel that I follow goes live', byPush: 'Notify my browsers', byPushText: 'Also while this page is closed', byEmail: 'Send an e-mail',
  needsEmail: 'Needs a confirmed address', thisBrowser: 'Notify this browser', notAllowed: 'The browser does not allow notifications of this site. Change that in its settings.',
  noPush: 'This browser can be notified only over HTTPS. On an iPhone, first add Weir to the home screen.',

  // Streaming
  noOwnChannel: 'You have no channel yet', noOwnChannelText: 'It has the name of your account.', youAreLive: 'You are live', watchingNow: 'watching', endBroadcast: 'End the broadcast',
  endSure: 'The encoder is disconnected and stays out for a minute. End the broadcast?', ended: 'The broadcast has ended. The encoder can connect again in a minute.', waitingForPicture: 'Waiting for your picture',
  pressStart: 'Press “Start Streaming” in OBS. It appears here by itself.', viewers: 'Viewers', viewersMost: (x: number) => `Viewers over time, at most ${number('en', x)}`,
  most: (x: string) => `${x} at once`, putIntoObs: 'Put these into OBS', obsPlace: 'Settings, Stream, Service: Custom', streamKey: 'Stream key', newKey: 'New stream key',
  newKeySure: 'An earlier key stops working. Create a new one?', newKeyLive: 'The present key stops working, and your running stream ends. Create a new one?',
  keyOnce: 'The key is shown only now. Whoever has it can stream as you.', keyHidden: 'A key is shown once, when it is created. If you have none, create one.',
  streamSettings: 'Stream settings', qualities: 'Qualities', qualitySound: 'Audio only', qualitiesFixed: 'The operator has set the qualities of this channel.',
  qualitiesText: 'Viewers can choose these besides your original. Changes apply when your encoder next connects.', qualitiesNone: 'This site shows only your original quality.',
  channelSettings: {
    chat_rules: { label: 'Chat rules', hint: 'Viewers see them before their first message.' },
  } as Record<string, { label: string; hint: string }>,
  atMostCharacters: (n: number) => `At most ${n} characters.`,
  soundTracks: 'Sound tracks', trackLanguages: 'Languages', trackLanguagesHint: 'If your encoder sends several tracks: one code for each, such as en, de, pt-BR.',
  ifEncoderFails: 'If your encoder fails', showPlaceholder: (s: number) => `Show a placeholder picture for up to ${s} seconds`, backupServer: 'Server for a backup encoder',
  backupText: 'A second encoder sends here with the same stream key. Viewers see it only while the first one is away.', backupReady: 'The backup encoder is ready',
  encoderRefused: (time: string) => `Your encoder was disconnected at ${time}.`,
  backupOnAir: 'Viewers see your backup encoder.', placeholderOnAir: 'Your encoder is disconnected. Viewers see the placeholder picture.',
  srtInstead: 'SRT, for unsteady connections', srtAddress: 'SRT address', srtText: 'In OBS, enter this as the server and keep your stream key. Other encoders call the key “stream ID”.',
  whatAddsDelay: 'What adds delay',
  delays: [
    ['Set Tune to “zerolatency”', 'Without it, x264 holds pictures back for about 0.6 s. In OBS: Settings, Output, Output Mode “Advanced”.'],
    ['Set B-frames to 0', 'They add 0.1 to 0.2 s.'],
    ['Turn Look-ahead off', 'It adds about 0.4 s in x264. Hardware encoders have their own settings for look-ahead and B-frames.'],
    ['Keep the bitrate below your upload speed', 'Otherwise pictures queue up on your computer.'],
  ],
  restream: 'Other platforms', restreamText: (n: number) => (n > 0 ? `Send your original stream to other platforms too, up to ${n}.` : 'This site does not send streams to other platforms.'),
  targetServer: 'Server of the platform', targetKey: 'Stream key of the platform', targetKeyHint: 'It is stored encrypted and never shown again.',
  pauseTarget: 'Pause', resumeTarget: 'Resume', removeTargetSure: 'Remove this platform and its key?',
  targetStates: {
    offline: 'Starts when you go live.', paused: 'Paused.', connecting: 'Connecting…', live: 'Sending.', slow: 'The connection is too slow, so pictures are left out.',
    retrying: 'Trying again.', unknown: 'The status is not available now.',
  } as Record<string, string>,
  targetProblems: {
    refused: 'The platform refused the stream. Check server and key.', unknown_host: 'The server’s name was not found.', unreachable: 'The server can’t be reached.',
    certificate: 'The server’s certificate is not valid.', protocol: 'The server does not speak this protocol. Check the address.', closed: 'The connection was lost.',
    timeout: 'The server does not respond.', private_address: 'The server is not on the public Internet.', busy: 'This site is too busy.',
    unreadable: 'The key can’t be read. Add the platform again.', limit: 'This site allows fewer platforms.',
    held: 'This site is being restored, and sends nothing yet.',
  } as Record<string, string>,
  goodSettings: 'Good settings', keyframeInterval: 'Keyframe interval', bitrate: 'Bitrate', rateControl: 'Rate control', chatDock: 'Chat dock for OBS', justNow: 'Recent activity',
  whatItIs: 'About the broadcast', savedForAll: 'Saved. Everybody sees it now.', noLanguage: 'Not stated', tagsHint: 'Up to 10, separated by commas', team: 'Team',
  teamText: 'VIPs write without slow mode. Moderators delete messages and ban. Editors also change the title and manage recordings.',
  roles: { vip: 'VIP', moderator: 'Moderator', editor: 'Editor', owner: 'Owner' } as Record<string, string>,
  deleteBroadcastSure: 'The recording is erased everywhere. Nobody can undo this.',
  streamFine: 'Your stream is fine', streamAdvice: (x: number) => n(x, 'One thing would make it better', '# things would make it better'),
  advice: {
    keyframes: {
      good: () => ['Viewers start quickly', ''],
      bad: (x: number) => [`Your key frames are ${x.toFixed(1)} seconds apart`, 'New viewers wait for the picture. In OBS: Settings, Output, Keyframe Interval: 2 s.'],
    },
    bitrate: {
      good: () => ['The bitrate suits the picture', ''],
      bad: () => ['The bitrate does not suit the picture', 'In OBS: Settings, Output, Bitrate: 6000 for 1080p, 4000 for 720p.'],
    },
    line: {
      good: () => ['Your connection carries it', ''],
      bad: () => ['Your connection does not keep up', 'Use a cable instead of Wi-Fi, or lower the bitrate in OBS: Settings, Output.'],
    },
    frame_rate: {
      good: () => ['The picture is steady', ''],
      bad: () => ['The frame rate is unsteady', 'Your computer may be too busy. In OBS: Settings, Video, lower the output resolution or the frame rate.'],
    },
    sound: {
      good: () => ['There is sound', ''],
      bad: () => ['There is no sound', 'Check the audio mixer in OBS: no source may be muted.'],
    },
    b_frames: {
      good: () => ['No extra delay', ''],
      bad: () => ['B-frames add delay', 'In OBS: Settings, Output, Max B-frames: 0, or the tune zerolatency.'],
    },
    open_gop: {
      good: () => ['Viewers can start at every key frame', ''],
      bad: () => ['Browsers cannot start at your key frames', 'Switch off open GOPs and intra refresh in the encoder. In x264: open-gop=0.'],
    },
    interlaced: {
      good: () => ['The picture is progressive', ''],
      bad: () => ['The picture is interlaced', 'Set the encoder to progressive, or switch on its deinterlacer. The picture gets sharper.'],
    },
  } as Record<string, { good: (x: number) => Two; bad: (x: number) => Two }>,
  tipFrom: (who: string, amount: string) => `${who || 'Somebody'} tipped ${amount}`,
  giftedToUser: (who: string, to: string, tier: number) => `${who || 'Somebody'} gifted a tier ${tier} subscription to ${to}`,
  giftedToRoom: (who: string, x: number, tier: number) => `${who || 'Somebody'} gifted ${n(x, `a tier ${tier} subscription`, `# tier ${tier} subscriptions`)} to the room`,
  events: {
    follow: (who: string) => `${who} follows you`, sub: (who: string, text: string) => `${who} subscribed: ${text}`, start: () => 'The broadcast started',
    title: (_who: string, text: string) => `New title: ${text}`, ban: (who: string) => `${who} was banned`,
  } as Record<string, (who: string, text: string) => string>,

  // Administration
  nodes: 'Nodes', users: 'Users', reports: 'Reports', whoMayJoin: 'Signing up', notForYou: 'This page is for operators', notForYouText: 'An operator can give you a role.',
  restoreHeld: 'This site was restored from a backup. It sends no mails, notifications or streams, takes no payments, and writes to no bucket or backup. When the original is gone, run:',
  restoreUnfinished: 'This site was restored from a backup. The payments since then are not booked yet. Run:',
  allWell: 'All is well.', notWell: 'Something needs attention.', clusterText: (streams: string, viewers: string) => `Streams: ${streams}. Viewers: ${viewers}.`,
  homeOf: (count: number) => `Home of ${n(count, '# partition', '# partitions')}.`,
  zone: (name: string) => `Zone: ${name}.`,
  nodeText: (streams: number, viewers: number) => `${n(streams, '# stream comes', '# streams come')} in here, ${n(viewers, '# person watches', '# people watch')} from here.`,
  works: 'works', down: 'does not answer', problem: 'needs attention', load: 'Load', disk: 'Disk', diskFull: (x: number) => `Disk, full in ${n(Math.round(x), '# day', '# days')}`,
  findUser: 'Find a user', roleOf: (user: string) => `Role of ${user}`, moreFor: (user: string) => `More for ${user}`,
  clusterRoles: { '': 'user', staff: 'staff', operator: 'operator' } as Record<string, string>,
  resetLink: 'Link for a new password', resetLinkText: 'Give this link to the user. It lets them choose a new password.', noReports: 'No open reports.',
  inChannel: (channel: string) => `in the channel ${channel}`, reportedBy: (x: number, first: string) => (x <= 1 ? `Reported by ${first}` : `Reported by ${first} and ${number('en', x - 1)} more`),
  toChat: 'To the chat', signupOption: 'Set this in the configuration of the nodes:', invite: 'Invite somebody', invitationLink: 'Link for one person',

  // States
  thisOne: 'this one', factorOn: 'On: log-ins need a code.', notYours: 'This is not your channel', notYoursText: 'Its owner can make you an editor.', noMail: 'This site sends no mails, so the address can’t be confirmed.',
  noMailReset: 'This site sends no mails. Ask the people who run it for a link.', closed: 'This channel no longer exists', closedText: 'Its owner has deleted the account.', youAreBanned: 'You may not write here',

  /** Refusals of the API, by code, where its own text is not for users. */
  problems: {
    wrong_address: 'Wrong address or password. An address works only once it is confirmed. Until then, use your name.',
    password_required: 'Enter your present password.', log_in_again: 'For this, log out and in again first.',
    no_answer: 'The server does not answer. Try again in a moment.', unavailable: 'The server is busy. Try again in a moment.', busy: 'The server is busy. Try again in a moment.',
    unauthorized: 'You are logged out. Log in again.', wrong_password: 'Wrong name or password.', wrong_old: 'The present password is wrong.', wrong_origin: 'Reload this page and try again.',
  } as Record<string, string>,
  /** Refusals of the chat, by code. */
  ...chat,
  ...playback,
  ...recordings,
  ...staff,
  ...viewers,
  refusals: {
    no_connection: 'The chat has no connection. Try again in a moment.',
    bad_token: 'This log-in or token has ended. Log in again.', logged_out: 'Not sent: you logged out.',
  } as Record<string, string>,
};
