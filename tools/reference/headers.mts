// HTTP headers are described by hand. This reports those that the pages lack.
import { callsOf, sources, stringsIn } from './c_source.mts';
import { problems, read, type Output } from './project.mts';

const PAGE = 'docs/reference/http/headers.md';
const OTHER_PAGES = ['docs/reference/webhooks.md', 'docs/internals/relays.md'];
/** HTTP itself prescribes how a server treats these. */
const UNREMARKABLE = [
  'content-length',
  'content-type',
  'host',
  'http2-settings',
  'transfer-encoding',
];

const HEADER_LINE = /(?:^|\\r\\n)([A-Z][A-Za-z]*(?:-[A-Z][A-Za-z]*)+): /g;

const readHeaders = () =>
  callsOf('http_header|api_header').flatMap(({ args }) => stringsIn(args[1]));

const writtenHeaders = () =>
  sources
    .flatMap(({ text }) => stringsIn(text))
    .flatMap((text) => [...text.matchAll(HEADER_LINE)].map(([, name]) => name));

export function headers(): Output[] {
  const pages = [PAGE, ...OTHER_PAGES].map((page) => read(page).toLowerCase()).join('\n');
  for (const name of [...readHeaders(), ...writtenHeaders()].map((each) => each.toLowerCase())) {
    const isDescribed = new RegExp(`(?<![\\w-])${name}[\`:]`).test(pages);
    if (isDescribed || UNREMARKABLE.includes(name)) continue;
    problems.add(`${PAGE}: describe the header ${name}`);
  }
  return [];
}
