// The changes to a route's valid request. A probe has:
// - `change(request, way, scene)`, which makes one thing as long as its limit, or longer;
// - `expected`: "accepted", "refused", a status, or "handled". A handled request has passed the
//   limits of the transport, and its handler may accept or refuse it;
// - `isOptional`: slow routes get only a sample of these;
// - `isExtra`: all routes get only a sample of these.
import { bodyLimit, STATED } from './stated.mjs';
import { constant, HEADERS } from './table.mjs';
import { FILLERS, inJson, inUrl, textOf } from './texts.mjs';
import { lookUp, stripeSignature } from './valid.mjs';
import { bodyOf, lineBytes } from './wire.mjs';

const LINE_MAX = constant('HTTP_LINE_MAX');
const HEADERS_MAX = constant('HTTP_HEADERS_MAX');
const FIELDS_MAX = constant('HTTP_FIELDS_MAX');

/** Around the usual sizes of buffers and of integers, for limits that nothing states. */
const SIZES = [16, 25, 32, 40, 64, 128, 192, 256, 512, 1024, 2048, 4096];
const SIZES_OF_PARTS = [25, 40, 64];
const NUMBERS = [-1, 2 ** 31, 2 ** 32 - 1, 2 ** 32, 2 ** 63 - 1024];
const DIGITS = [2n ** 32n - 1n, 2n ** 63n - 1n, 2n ** 63n, 2n ** 64n - 1n, 2n ** 64n].map(String);

/** HTTP/2 forbids or checks them. */
const OF_HTTP1 = /^(connection|upgrade|transfer-encoding|content-length|http2-settings)$/;
/** A long value of these can be a reason to refuse a request. */
const DECISIVE =
  /^(host|origin|authorization|expect|if-match|x-forwarded-proto|x-weir-.*|sec-websocket-.*)$/;
const OF_TUS = /^(tus-resumable|upload-.*)$/;
/** The refusals of wrong credentials are delayed. */
const DELAYED = /^(authorization|x-weir-(secret|relay|relay-link))$/;
const OF_ACCOUNTS = /^(host|origin|cookie|authorization|user-agent|accept-language)$/;

const LIST_ITEMS = {
  'accept-encoding': 'gzip;q=0.5,',
  'accept-language': 'xx-YY;q=0.5,',
  connection: 'a,',
  cookie: 'a=b; ',
  'if-match': '"a",',
  'if-none-match': 'W/"a",',
  range: '0-0,',
  'sec-websocket-protocol': 'a,',
  'stripe-signature': 'v1=0,',
  'x-forwarded-for': '127.0.0.2,',
};
const PREFIXES = { authorization: 'Bearer ', origin: 'https://', range: 'bytes=' };

/** A list ends with the value of the valid request. */
export function headerValue(name, size, valid = '') {
  const prefix = PREFIXES[name] ?? '';
  const item = LIST_ITEMS[name];
  if (name === 'content-length') return valid.padStart(size, '0');
  if (name === 'content-type' && valid) return `${valid}; a=`.padEnd(size, 'a');
  if (!item) return prefix + textOf(size - prefix.length);
  const last = valid || item.replace(/[,; ]+$/, '');
  const room = Math.max(size - prefix.length - last.length, 0);
  return prefix + item.repeat(Math.floor(room / item.length)).padEnd(room) + last;
}

/** `change` gets the excess, 0 or 1, before its other arguments. */
function atAndAbove(name, expectations, change, more) {
  return expectations.map((expected, excess) => ({
    name: `${name} ${excess ? 'above' : 'at'} its limit`,
    expected,
    change: (...args) => change(excess, ...args),
    ...more,
  }));
}

function headerProbes(route, name) {
  const change = (excess, request, way) => {
    const valid = way.fieldsOf(request)[name];
    request.headers[name] = '';
    const size = HEADERS_MAX + excess - way.fieldBytes(request);
    request.headers[name] = headerValue(name, size, valid);
  };
  const needsHttp1 = OF_HTTP1.test(name);
  const isDecisive =
    DECISIVE.test(name) ||
    (OF_TUS.test(name) && route.path.includes('/uploads')) ||
    (name === 'idempotency-key' && route.method !== 'GET');
  let expected = needsHttp1 || isDecisive ? 'handled' : 'accepted';
  if (name === 'transfer-encoding') expected = 501; // RFC 9112, section 6.1
  const more = {
    needsHttp1,
    isDelayed: DELAYED.test(name),
    isOptional: !OF_ACCOUNTS.test(name),
    fillsHead: true,
  };
  return atAndAbove(`header ${name}`, [expected, 431], change, more);
}

function addFields(excess, request, way) {
  const present = Object.keys(way.fieldsOf(request)).length;
  for (let i = present; i < FIELDS_MAX + excess; i++) request.headers[`x-${i}`] = 'a';
}

function lineProbes(place, word) {
  return ['a', '😀', '"'].flatMap((filler) => {
    const change = (excess, request) => {
      request[place][word] = '';
      const size = LINE_MAX + excess - lineBytes(request);
      // A bare quote is escaped only when the node passes the path on.
      const isBare = place === 'parts' && filler === '"';
      const text = isBare ? textOf(size, filler) : textOf(size, filler, inUrl);
      request[place][word] = place === 'parts' && !isBare ? encodeURIComponent(text) : text;
    };
    const more = { fillsHead: true, isOptional: filler !== 'a' };
    return atAndAbove(`line with ${word} of ${filler}`, ['handled', 414], change, more);
  });
}

function memberProbes(route, member) {
  const forms = FILLERS.map((filler) => (size) => textOf(size - 2, filler, inJson));
  forms.push((size) => [textOf(size - 4)]);
  return forms.flatMap((form, i) =>
    atAndAbove(
      `body with ${member} in form ${i}`,
      ['handled', 413],
      (excess, request) => {
        request.body[member] = 0;
        request.body[member] = form(bodyLimit(route) + excess - bodyOf(request).length + 1);
      },
      { isOptional: i > 0, isExtra: i > 2 },
    ),
  );
}

function bodyProbes(route) {
  const change = (excess, request) => {
    const padded = Buffer.alloc(bodyLimit(route) + excess, route.file === 'markdown' ? 'a' : ' ');
    bodyOf(request).copy(padded);
    request.body = padded;
    request.headers['stripe-signature'] = stripeSignature(padded);
  };
  const inChunks = (excess, request) => {
    change(excess, request);
    request.headers['transfer-encoding'] = 'chunked';
  };
  return [
    ...atAndAbove('body', ['accepted', 'refused'], change),
    ...atAndAbove('body in chunks', ['accepted', 'refused'], inChunks, { needsHttp1: true }),
  ];
}

function statedProbes(route, place, word) {
  const { max, makers = [] } = lookUp(STATED, `${route.name} ${word}`) ?? {};
  return makers.flatMap((make, i) => {
    const change = (excess, request, way, scene) => {
      request[place][word] = make(max + excess, scene);
    };
    const name = `${word} of ${max} in form ${i}`;
    return atAndAbove(name, ['accepted', 'refused'], change, { isStated: true });
  });
}

function unstatedProbes(route, place, word) {
  const all = place === 'parts' ? SIZES_OF_PARTS : SIZES;
  const sizes = all.filter((size) => place !== 'body' || size < bodyLimit(route) / 2);
  const texts = sizes.flatMap((size) => [textOf(size), textOf(size + 1)]);
  return [...texts, ...(place === 'body' ? NUMBERS : DIGITS)].map((value) => ({
    name: `${word} of ${texts.includes(value) ? `${value.length} bytes` : value}`,
    expected: 'handled',
    isExtra: texts.includes(value),
    isOptional: true,
    change: (request) => Object.assign(request[place], { [word]: value }),
  }));
}

export function probesOf(route) {
  const words = [
    ...route.parts.map((word) => ['parts', word]),
    ...route.members.map((word) => [route.place, word]),
  ];
  const ownProbes = ([place, word]) => {
    const stated = statedProbes(route, place, word);
    return stated.length > 0 ? stated : unstatedProbes(route, place, word);
  };
  const transportProbes = ([place, word]) =>
    place === 'body' ? memberProbes(route, word) : lineProbes(place, word);
  return [
    ...words.flatMap(transportProbes),
    ...words.flatMap(ownProbes),
    ...lineProbes('query', 'unknown'),
    ...(route.method === 'GET' ? [] : bodyProbes(route)),
    ...atAndAbove('number of headers', ['accepted', 431], addFields, { fillsHead: true }),
    ...HEADERS.filter((name) => !DELAYED.test(name)).flatMap((name) => headerProbes(route, name)),
    ...HEADERS.filter((name) => DELAYED.test(name)).flatMap((name) => headerProbes(route, name)),
  ];
}
