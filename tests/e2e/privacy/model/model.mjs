// Who may watch what in one channel, according to the manual. It shares no code with Weir, and
// knows nothing of periods or splits: each take has the audience under which it was filmed.

export const PASSWORDS = ['first secret', 'second secret'];
export const PUBLIC = { audience: 'public' };
const ROLES = ['vip', 'moderator', 'editor'];
export const USERS = ['founder', 'heir', 'stranger', 'guest', 'pupil', 'subscriber', ...ROLES];
/** Those who only know a password are named after it. */
export const VIEWERS = [...USERS, 'visitor', ...PASSWORDS];

export class Model {
  owner = 'founder';
  state = 'open'; // or suspended, or closed
  users = new Set(USERS);
  banned = new Set();
  group = new Set(['pupil']); // belongs to the founder
  channelAudience = PUBLIC;
  liveAudience = PUBLIC;
  /** A take is the video with one stamp in one broadcast. That of a rerun has an `origin`. */
  takes = [];

  add(broadcast, stamp, more) {
    this.takes.push({ broadcast, stamp, audiences: [this.liveAudience], state: 'kept', ...more });
  }

  change(broadcast, changes) {
    for (const take of this.takes) {
      if (take.broadcast === broadcast) Object.assign(take, changes);
    }
  }

  setLiveAudience(audience, reachesBack) {
    this.liveAudience = audience;
    for (const take of this.takes) {
      if (reachesBack && !take.hasOwnAudience) take.audiences = [audience];
    }
  }

  setChannelAudience(audience) {
    for (const take of this.takes) take.audiences = [...take.audiences, this.channelAudience];
    this.channelAudience = audience;
  }

  roleOf(viewer) {
    if (viewer === this.owner) return 'owner';
    const hasRole = ROLES.includes(viewer) && this.users.has(viewer) && !this.banned.has(viewer);
    return hasRole ? viewer : undefined;
  }

  admits(viewer, { audience, password, guests = [], hasGroup }) {
    if (audience === 'public' || viewer === password || this.roleOf(viewer)) return true;
    if (!this.users.has(viewer)) return false;
    if (audience === 'users' || guests.includes(viewer)) return true;
    if (audience === 'subscribers') return viewer === 'subscriber';
    return Boolean(hasGroup) && this.owner === 'founder' && this.group.has(viewer);
  }

  /** Whether the take is still stored, in its recording or in a clip. */
  exists(take) {
    for (let { origin } = take; origin; origin = origin.origin) {
      if (origin.isCut || origin.state === 'deleted') return false;
    }
    return !take.isCut && (take.state === 'kept' || Boolean(take.isClipped));
  }

  mayWatch(viewer, take) {
    if (this.state !== 'open' || !this.admits(viewer, this.channelAudience)) return false;
    if (['owner', 'editor'].includes(this.roleOf(viewer))) return true;
    if (take.isDraft || take.origin?.state === 'trashed') return false;
    if (take.origin && !this.mayWatch(viewer, take.origin)) return false;
    return take.audiences.every((audience) => this.admits(viewer, audience));
  }

  visibleTo(viewer) {
    return this.takes.filter((take) => this.exists(take) && this.mayWatch(viewer, take));
  }
}
