// Who hears and sees whom. Receivers apply these rules, because a sender's page may be modified.
import { HOST_ID, SOURCE_ID, type Person, type StageState } from './messages';

export function personOf(stage: StageState, id: number): Person | undefined {
  return stage.people.find((person) => person.id === id);
}

/** Whether this page plays that person's audio. */
export function hears(stage: StageState, id: number): boolean {
  const other = personOf(stage, id);
  if (!other || other.muted || other.state === 'waiting' || id === stage.you) return false;
  if (stage.you === SOURCE_ID) return other.state === 'on_air';
  const own = personOf(stage, stage.you);
  if (!own || own.state === 'waiting') return false;
  return other.state === 'on_air' || own.id === HOST_ID || own.state === 'backstage';
}

/** The people in this page's mix, by seat. A backstage co-streamer mixes only themself. */
export function mixedPeople(stage: StageState): Person[] {
  const own = personOf(stage, stage.you);
  if (!own) return [];
  if (own.state !== 'on_air') return [own];
  return stage.people.filter(({ state }) => state === 'on_air').sort((a, b) => a.seat - b.seat);
}

/** Whether this page plays any audio that its mix leaves out. */
export function hearsUnmixed(stage: StageState): boolean {
  const mixed = mixedPeople(stage);
  return stage.people.some((person) => hears(stage, person.id) && !mixed.includes(person));
}

/** Whether that peer gets video at full size. */
export function wantsFullSize(stage: StageState, id: number): boolean {
  if (id === SOURCE_ID) return true;
  const other = personOf(stage, id);
  return !!other?.mixes && (id === HOST_ID || !!other.broadcasts_to);
}
