import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

const { oneLine, pieces } = await load('chat/text.ts');
const links = (text) =>
  pieces(text)
    .filter((p) => p.href)
    .map((p) => p.href);

test('oneLine: white-space controls become one space, what is no text goes', () => {
  const cases = [
    ['a\tb', 'a b'],
    ['a\u000bb', 'a b'],
    ['a\u2028b', 'a b'],
    ['a\r\nb', 'a b'],
    ['a \n\n  b', 'a b'],
    ['\n a \t', 'a'],
    ['a  b', 'a  b'],
    ['bell\u0007 \u001b[1m', 'bell [1m'],
    ['cut \ud83d', 'cut'],
    ['\ude00 cut', 'cut'],
    ['whole 😀', 'whole 😀'],
    ['👨‍👩‍👧 🏴󠁧󠁢󠁥󠁮󠁧󠁿 می‌خواهم क्‍ष', '👨‍👩‍👧 🏴󠁧󠁢󠁥󠁮󠁧󠁿 می‌خواهم क्‍ष'],
    ['\n\t ', ''],
  ];
  for (const [text, expected] of cases) assert.equal(oneLine(text), expected, JSON.stringify(text));
});

test('pieces: a link ends where the address ends', () => {
  const url = 'https://example.org/x';
  const cases = [
    [`Watch at ${url}.`, url],
    [`(see ${url})`, url],
    [`${url}, now!`, url],
    [`"${url}"`, url],
    [`'${url}'`, url],
    [`${url}...`, url],
    [`“${url}”`, url],
    [`[${url}]`, url],
    [`(${url}).`, url],
    [`<${url}>`, url],
    [`${url}?!`, url],
    [`*${url}*`, url],
    ['https://example.org/wiki/Weir_(dam) is fine', 'https://example.org/wiki/Weir_(dam)'],
    ['(https://example.org/wiki/Weir_(dam)).', 'https://example.org/wiki/Weir_(dam)'],
    [
      'https://example.org/?a=1&b=(2)&c=x,y.z#part:1;',
      'https://example.org/?a=1&b=(2)&c=x,y.z#part:1',
    ],
    ['HTTPS://EXAMPLE.ORG/x', 'HTTPS://EXAMPLE.ORG/x'],
    ['www.example.org/x', 'http://www.example.org/x'],
    ['https://例え.jp/道、すごい', 'https://例え.jp/道'],
    ['見て（https://пример.рф/путь）。', 'https://пример.рф/путь'],
    ['انظر https://example.org/x؟', url],
    ['http://[::1]:8080/a', 'http://[::1]:8080/a'],
    ['http://127.0.0.1:8081/demo.', 'http://127.0.0.1:8081/demo'],
    ['`' + url + '`', url],
    [`${url}🎉`, url],
    [`${url}🇩🇪`, url],
    [`${url}’s page`, url],
    [`${url}—look`, url],
    [`[page](${url})`, url],
    [`\u202e${url}\u202c`, url],
    [`${url}\u200b`, url],
    [`${url}/~ann/a-b_c`, `${url}/~ann/a-b_c`],
  ];
  for (const [text, href] of cases) {
    assert.deepEqual(links(text), [href], text);
    assert.equal(
      pieces(text)
        .map((p) => p.text)
        .join(''),
      text,
      'nothing of the text is lost',
    );
  }
  for (const between of [' ', ',', ', ', '|'])
    assert.deepEqual(links(`${url}${between}${url}/2.`), [url, `${url}/2`]);
  assert.deepEqual(links(`${url}/${url}`), [`${url}/${url}`]);
});

test('pieces: what is no address stays text', () => {
  for (const text of [
    '',
    'https://',
    'https://.',
    'http://?',
    'www.',
    'www...',
    'www.example',
    'awww.nice.thing',
    'xhttps://a.org',
    'javascript:alert(1)',
    'me@www.example.org',
    'https://[x',
    'a<b>"c"',
  ]) {
    assert.deepEqual(links(text), [], text);
    assert.equal(
      pieces(text)
        .map((p) => p.text)
        .join(''),
      text,
    );
  }
});

test('pieces: a text cannot end the isolation around it', () => {
  assert.deepEqual(pieces('a\u2069b\u2067c\u2069d\u2069'), [{ text: 'ab\u2067c\u2069d' }]);
});
