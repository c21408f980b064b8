// What each screen of the built page weighs with gzip, in the largest language.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join, parse } from 'node:path';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { top } from '../lib/cluster.mjs';

const LIMIT = 150_000;
const LIMIT_WITH_PLAYER = 400_000;
const DIST = join(top, 'clients/web/dist');

const read = (file) => readFileSync(join(DIST, file), 'utf8');
const sizes = {};
const sizeOf = (file) => (sizes[file] ??= gzipSync(read(file)).length);
const sum = (files) => files.reduce((bytes, file) => bytes + sizeOf(file), 0);
const assetsIn = (text, pattern) => [...text.matchAll(pattern)].map(([, name]) => `assets/${name}`);

const ANY_ASSET = /(?:\.|assets)\/([\w-]+\.(?:js|css))/g;
const STATIC_IMPORT = /(?:from|import)"\.\/([\w-]+\.js)"/g;
const LATER_IMPORT = /import\("\.\/([\w-]+\.js)"\)/g;
const PRELOADED = /m\.f=(\[.*?\])/;
const PRELOADS = /,(?:__vite__mapDeps\((\[[\d,]+\])\)|\[\])\)/;

const inHtml = assetsIn(read('index.html'), ANY_ASSET);
const isTexts = (file) => file.startsWith('assets/texts-');
const isEmoji = (file) => file.startsWith('assets/data-by-emoji-');
const isPlayer = (file) => file.startsWith('assets/stage-');
const main = inHtml.find((file) => file.endsWith('.js') && !isTexts(file));
const mainStyles = inHtml.filter((file) => file.endsWith('.css'));

/** The stylesheets that Vite requests when `importer` loads `chunk`. */
function stylesOf(importer, chunk) {
  const code = read(importer);
  const files = JSON.parse(PRELOADED.exec(code)?.[1] ?? '[]');
  const rest = code.split(`import("./${parse(chunk).base}")`)[1] ?? '';
  const numbers = JSON.parse(PRELOADS.exec(rest)?.[1] ?? '[]');
  return numbers.map((number) => files[number]).filter((file) => file.endsWith('.css'));
}

/** The router's entry names it, unless the main script contains the screen. */
function chunkOf(screen) {
  const entry = read(main).split(`"../screens/${screen}.tsx":`)[1].split('"../screens/')[0];
  return entry.includes('Promise.resolve()') ? main : assetsIn(entry, LATER_IMPORT)[0];
}

/** The common texts and the screen's own, in the language in which they are largest. */
function textsOf(screen) {
  const isOwn = (file) => new RegExp(`^assets/texts-[a-z]+-${screen}-[\\w-]{8}\\.js$`).test(file);
  const withOwn = (file) => [file, ...assetsIn(read(file), LATER_IMPORT).filter(isOwn)];
  return inHtml
    .filter(isTexts)
    .map(withOwn)
    .sort((a, b) => sum(b) - sum(a))[0];
}

/** A tab may have texts of its own, too. */
function textsOfPart(part) {
  const [, name] = /^assets\/(\w+)-/.exec(part);
  return textsOf(name).slice(1);
}

function withImports(first) {
  const files = new Set(first);
  for (const file of files) {
    for (const next of assetsIn(read(file), STATIC_IMPORT)) files.add(next);
  }
  return [...files];
}

/** The later parts that these files can load, each with its texts and stylesheets. */
function partsOf(files) {
  const partsIn = (file) =>
    assetsIn(read(file), LATER_IMPORT).map((part) => [
      part,
      ...textsOfPart(part),
      ...stylesOf(file, part),
    ]);
  return files
    .filter((file) => file.endsWith('.js') && file !== main && !isTexts(file))
    .flatMap(partsIn);
}

/** These files alone, and with each part that the new ones load, and so on for its parts. */
function statesFrom(loaded, added) {
  const files = withImports([...loaded, ...added]);
  const parts = partsOf(files.filter((file) => !loaded.includes(file)));
  const always = [...files, ...parts.flat().filter(isEmoji)];
  const others = parts.filter(([part]) => !always.includes(part));
  return [always, ...others.flatMap((part) => statesFrom(always, part))];
}

/** The files of the screen alone, and with each tab or dialog. A chat's emoji come on top. */
function statesOf(screen) {
  const chunk = chunkOf(screen);
  const page = ['index.html', 'early.js', main, ...mainStyles];
  return statesFrom(page, [...textsOf(screen), chunk, ...stylesOf(main, chunk)]);
}

for (const { name } of readdirSync(join(top, 'clients/web/src/screens')).map(parse)) {
  test(`the screen ${name} stays within its size`, (t) => {
    const states = statesOf(name);
    const bytes = Math.max(...states.map((files) => sum(files.filter((f) => !isPlayer(f)))));
    const withPlayer = Math.max(...states.map(sum));
    const figures = `${bytes} bytes, and ${withPlayer} with the player`;
    t.diagnostic(figures);
    assert.ok(bytes <= LIMIT && withPlayer <= LIMIT_WITH_PLAYER, figures);
  });
}
