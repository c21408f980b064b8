// Gives Vite the module "virtual:texts", and chunks for each language.
import { TEXTS, languageNames, readMessages } from './catalog.mjs';
import { compileLanguage } from './compile.mjs';
import { screensOfTexts } from './screens.mjs';
import { shortNames, withShortNames } from './short_names.mjs';

export const INDEX = 'virtual:texts';
const CHUNK = `${INDEX}/texts-`;

/** Empty outside a build: a language then has all its texts in one module. */
let screensOf = new Map();
/** The options of `compileLanguage` in a build. */
let building = {};

function startBuild() {
  const languages = new Map(Object.keys(languageNames()).map((code) => [code, readMessages(code)]));
  screensOf = screensOfTexts();
  building = { renamed: shortNames(), read: (code) => languages.get(code) };
}

/** `name` is LANGUAGE for the common texts, or LANGUAGE-SCREEN. */
function chunkCode(name) {
  const [, language, screen] = /^(\w+)(?:-(.+))?$/.exec(name);
  const includes = (key) => {
    const screens = screensOf.get(key.split('.')[0]);
    return screens ? screens.includes(screen) : screen === undefined;
  };
  const code = compileLanguage(language, TEXTS, { ...building, includes });
  if (screen) return code;
  const screens = [...new Set([...screensOf.values()].flat())];
  const loaders = screens.map((s) => `"${s}": () => import("${CHUNK}${language}-${s}")`);
  return `${code} export const screens = { ${loaders} };`;
}

/** The code of INDEX or of a chunk. INDEX can load the given languages. */
export function moduleCode(id, languages = Object.keys(languageNames())) {
  if (id !== INDEX) return chunkCode(id.slice(CHUNK.length));
  const loaders = languages.map((code) => `"${code}": () => import("${CHUNK}${code}")`);
  return `export const names = ${JSON.stringify(languageNames())};
    export const loaders = { ${loaders} };`;
}

/** There is no bundle in `npm run dev`. */
function addressOf(language, bundle) {
  if (!bundle) return `/@id/__x00__${CHUNK}${language}`;
  const chunk = Object.values(bundle).find((c) => c.facadeModuleId === `\0${CHUNK}${language}`);
  return `/${chunk.fileName}`;
}

/** Tells public/early.js the languages and their chunks. */
function nameChunks(html, { bundle }) {
  const pairs = Object.keys(languageNames()).map((code) => `${code}=${addressOf(code, bundle)}`);
  return html.replace('data-texts=""', `data-texts="${pairs.join(' ')}"`);
}

function reloadOnChange({ watcher, moduleGraph, ws }) {
  watcher.on('change', (path) => {
    if (!path.startsWith(TEXTS)) return;
    moduleGraph.invalidateAll();
    ws.send({ type: 'full-reload' });
  });
}

export const texts = {
  name: 'texts',
  configResolved({ command }) {
    if (command === 'build') startBuild();
  },
  transform(code, id) {
    if (!building.renamed || !/\.tsx?$/.test(id) || !/\bt\s*[.[]/.test(code)) return undefined;
    return withShortNames(code, this.parse(code), building.renamed);
  },
  resolveId: (id) => (id.startsWith(INDEX) ? `\0${id}` : undefined),
  load: (id) => (id.startsWith(`\0${INDEX}`) ? moduleCode(id.slice(1)) : undefined),
  transformIndexHtml: { order: 'post', handler: nameChunks },
  configureServer: reloadOnChange,
};
