// Finds the file of each row. A wrong pair could publish a private video, so a file is paired only
// if one row remains for it, and no other file has only that row:
//
//     rows that fit its name -> without those that other files have -> with its duration
//
// The numbers of equal names say nothing about the order of the rows.
import { TOLERANCE_MS } from '../durations';
import { stemOf } from '../files/names';
import { LIMITS } from '../limits';
import type { Privacy, SourceFile } from '../types';
import { addTo, groupBy } from '../values';
import { keyOf, spellsWhole, TitleIndex, withoutCounter } from './titles';

export interface Titled {
  title: string;
  durationMs?: number;
  privacy: Privacy;
}

export interface Matches<Row> {
  files: Map<Row, SourceFile>;
  /** For rows without a file. */
  candidates: Map<Row, SourceFile[]>;
  /** Their names were not enough, so their durations count. */
  inDoubt: SourceFile[];
}

/** A file, and the rows that it may belong to. */
interface Claim<Row> {
  file: SourceFile;
  rows: Row[];
  /** Its name is so unlike Takeout's that the duration must agree too. */
  needsProof: boolean;
}

const EXACT_MS = 100;
const CUT_CHARACTERS = { least: 40, most: 51 };
const PREFIX_BYTES_MIN = 12;
/** These keep the time linear. 2,000 videos with one title still fit. */
const COMPARISONS_MAX = 5_000_000;
const ROUNDS_MAX = 8;

const bytesOf = (text: string) => new TextEncoder().encode(text).length;

class Names<Row extends Titled> {
  private readonly index: TitleIndex<Row>;
  private readonly longest = { bytes: 0, characters: 0 };
  /** The names of the files, by their keys. */
  private readonly names: Map<string, string[]>;
  /** The keys of names that also exist with a counter. */
  private readonly numbered = new Set<string>();
  private budget = COMPARISONS_MAX;

  constructor(rows: Row[], files: SourceFile[]) {
    this.index = new TitleIndex(rows);
    const names = files.map((file) => this.nameOf(file));
    this.names = groupBy(names, keyOf);
    for (const name of names) {
      this.longest.bytes = Math.max(this.longest.bytes, bytesOf(name));
      this.longest.characters = Math.max(this.longest.characters, [...name].length);
    }
    for (const name of names) {
      if (this.hasCounter(name)) this.numbered.add(keyOf(withoutCounter(name)));
    }
  }

  claimOf(file: SourceFile): Claim<Row> {
    const claim = this.budget > 0 ? this.rowsFor(this.nameOf(file)) : undefined;
    this.budget -= claim?.rows.length ?? 0;
    // Beyond the budget, a list of rows may be incomplete.
    return claim && this.budget > 0 ? { file, ...claim } : { file, rows: [], needsProof: true };
  }

  /** A file that is larger than a part arrives by itself, as `Title-002.mp4`. */
  private nameOf(file: SourceFile): string {
    const name = stemOf(file.name).trim();
    const shorter = name.replace(/-\d{3}$/, '');
    const isUnpacked = file.archive !== undefined || /(^|\/)Takeout( \d+)?\//.test(file.path);
    return isUnpacked || this.index.named(name).length > 0 ? name : shorter;
  }

  private isWholeTitle(name: string): boolean {
    const rows = this.index.named(name);
    this.budget -= rows.length;
    return this.budget > 0 && rows.some((row) => spellsWhole(name, row.title));
  }

  /** A title can end with `(1)` too. */
  private hasCounter(name: string): boolean {
    const base = withoutCounter(name);
    if (base === name) return false;
    const longer = this.mayBeCut(name) && keyOf(base) ? this.index.longerThan(base, 1) : [];
    return this.index.named(base).length + longer.length > 1 || !this.isWholeTitle(name);
  }

  /** No name is cut much shorter than the longest one. */
  private mayBeCut(name: string): boolean {
    const characters = [...name].length;
    if (characters >= CUT_CHARACTERS.least && characters <= CUT_CHARACTERS.most) return true;
    const isNear = (length: number, longest: number) => length >= Math.max(longest - 8, 20);
    return isNear(characters, this.longest.characters) || isNear(bytesOf(name), this.longest.bytes);
  }

  private rowsFor(name: string): Omit<Claim<Row>, 'file'> {
    const hasCounter = this.hasCounter(name);
    const base = hasCounter ? withoutCounter(name) : name;
    const named = this.index.named(base);
    const mayBeCut = this.mayBeCut(name);
    const wantsLonger = mayBeCut || (named.length === 0 && bytesOf(base) >= PREFIX_BYTES_MIN);
    const longer = wantsLonger && keyOf(base) ? this.index.longerThan(base, this.budget) : [];
    if (hasCounter) {
      const rows = [...new Set([...named, ...longer, ...this.index.named(name)])];
      // A counter proves a second video of that name. Its row may be in a missing part.
      return { rows, needsProof: named.length + longer.length < 2 || !(named.length || mayBeCut) };
    }
    // Punctuation tells titles apart only if each of them has a file without a counter.
    const key = keyOf(name);
    const hasAll = this.names.get(key)!.length >= named.length;
    const isPlain = hasAll && !this.numbered.has(key) && !mayBeCut;
    const exact = isPlain ? named.filter((row) => spellsWhole(name, row.title)) : [];
    this.budget -= exact.length > 0 ? named.length : 0;
    if (exact.length > 0) return { rows: exact, needsProof: false };
    const isLong = mayBeCut && bytesOf(name) >= CUT_CHARACTERS.least;
    const needsProof = named.length === 0 ? !isLong : key === '';
    return { rows: [...named, ...longer], needsProof };
  }
}

function differenceOf({ file }: Claim<Titled>, row: Titled): number | undefined {
  if (file.durationMs === undefined || !row.durationMs) return undefined;
  return Math.abs(file.durationMs - row.durationMs);
}

function withDuration<Row extends Titled>(claim: Claim<Row>): Claim<Row> {
  const rows = claim.rows.filter((row) => (differenceOf(claim, row) ?? 0) <= TOLERANCE_MS);
  const isProved = rows.every((row) => differenceOf(claim, row) !== undefined);
  return { ...claim, rows, needsProof: claim.needsProof && !isProved };
}

/** Adds what is certain to `pairs`, and returns the other claims. */
function settle<Row>(claims: Claim<Row>[], pairs: Map<Row, SourceFile>): Claim<Row>[] {
  let open = claims;
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const single = open.filter((claim) => claim.rows.length === 1);
    const settled = new Set<Claim<Row>>();
    for (const [row, rivals] of groupBy(single, (claim) => claim.rows[0])) {
      if (rivals.length > 1 || rivals[0].needsProof) continue;
      pairs.set(row, rivals[0].file);
      settled.add(rivals[0]);
    }
    if (settled.size === 0) break;
    open = open
      .filter((claim) => !settled.has(claim))
      .map((claim) => ({ ...claim, rows: claim.rows.filter((row) => !pairs.has(row)) }));
  }
  return open;
}

/** Durations a second apart count if each of the rows has exactly one file of its length. */
function settleExactly<Row extends Titled>(claims: Claim<Row>[], pairs: Map<Row, SourceFile>) {
  const exactRows = (claim: Claim<Row>) =>
    claim.rows.filter((row) => (differenceOf(claim, row) ?? Infinity) <= EXACT_MS);
  const single = claims.filter((claim) => exactRows(claim).length === 1);
  const owners = groupBy(single, (claim) => exactRows(claim)[0]);
  for (const [row, [claim]] of owners) {
    if (claim.rows.every((other) => owners.get(other)?.length === 1)) pairs.set(row, claim.file);
  }
}

/**
 * A video that was trimmed on YouTube keeps its longer file, which can fit a namesake's duration.
 * So no duration counts while a namesake that is less public has no file left.
 */
function unsettleRisky<Row extends Titled>(claims: Claim<Row>[], pairs: Map<Row, SourceFile>) {
  const owners = new Map([...pairs].map(([row, file]) => [file, row]));
  const left = claims.filter(({ file }) => !owners.has(file)).flatMap(({ rows }) => rows);
  const filesLeft = groupBy(left, (row) => row);
  const risky = claims.filter(({ file, rows }) => {
    const privacy = owners.get(file)?.privacy;
    if (!privacy || privacy === 'private') return false;
    const unpaired = rows.filter((row) => !pairs.has(row));
    const lacksFile = (row: Row) => (filesLeft.get(row)?.length ?? 0) < unpaired.length;
    return unpaired.some((row) => !['public', privacy].includes(row.privacy) && lacksFile(row));
  });
  for (const { file } of risky) pairs.delete(owners.get(file)!);
}

export function match<Row extends Titled>(rows: Row[], files: SourceFile[]): Matches<Row> {
  const names = new Names(rows, files);
  const pairs = new Map<Row, SourceFile>();
  const claims = files.map((file) => names.claimOf(file));
  const inDoubt = settle(claims, pairs).filter((claim) => claim.rows.length > 0);
  settleExactly(settle(inDoubt.map(withDuration), pairs), pairs);
  unsettleRisky(inDoubt, pairs);

  const paired = new Set(pairs.values());
  const candidates = new Map<Row, SourceFile[]>();
  const open = inDoubt.filter((claim) => !paired.has(claim.file));
  // Files with the right duration come first.
  for (const { file, rows: possible } of [...open.map(withDuration), ...open]) {
    for (const row of possible) {
      const known = candidates.get(row) ?? [];
      if (pairs.has(row) || known.length === LIMITS.candidates || known.includes(file)) continue;
      addTo(candidates, row, file);
    }
  }
  return { files: pairs, candidates, inDoubt: inDoubt.map((claim) => claim.file) };
}
