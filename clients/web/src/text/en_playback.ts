// The texts of the players' figures in English.

export const playback = {
  playback: 'Playback in the last hour',
  withoutStalls: 'of viewing time without stalls',
  stallGoalMet: (goal: string) => `The goal of ${goal} is met.`,
  stallGoalMissed: (goal: string) =>
    `Below the goal of ${goal}. Check the encoder’s connection and the load of the machines.`,
  viewingTime: 'Reported viewing time',
  stalls: 'Stalls',
  playerErrors: 'Errors',
  startTime: 'Average time to start',
  noPlayback: 'No player has reported yet.',
  playbackIncomplete: 'A machine does not answer, so its viewers are missing here.',
};
