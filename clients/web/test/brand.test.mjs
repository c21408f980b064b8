import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { load } from './load.mjs';

const { colorTokens } = await load('brand/colors.ts');
const { render } = await load('brand/markdown.ts');
const { welcomePieces } = await load('brand/welcome_text.ts');
const sheet = readFileSync(new URL('../src/style/tokens.css', import.meta.url), 'utf8');

function rgb(hex) {
  const whole = hex.length === 3 ? hex.replace(/./g, '$&$&') : hex;
  return whole.match(/../g).map((part) => parseInt(part, 16));
}

/** The tokens of a style sheet in one theme; 0 is the light one. */
function tokensOf(text, theme) {
  const all = text.matchAll(/--([a-z-]+): light-dark\(#(\w+), #(\w+)\)/g);
  return Object.fromEntries([...all].map(([, name, ...both]) => [name, rgb(both[theme])]));
}

function contrast(...colors) {
  const linear = (v) => (v <= 0.04045 ? v / 12.92 : ((v + 0.055) / 1.055) ** 2.4);
  const weigh = ([r, g, b]) => 0.2126 * r + 0.7152 * g + 0.0722 * b + 0.05;
  const light = colors.map((color) => weigh(color.map((part) => linear(part / 255))));
  return Math.max(...light) / Math.min(...light);
}

const mix = (a, share, b) => a.map((part, i) => Math.round(part * share + b[i] * (1 - share)));

/** Text and its ground, as the style sheets combine them. */
function pairs(c) {
  const tints = [0.1, 0.12, 0.2].map((share) => mix(c.accent, share, c.panel));
  return [
    ...[c.bg, c.panel, c.raised, ...tints].map((ground) => [c.accent, ground]),
    ...tints.flatMap((ground) => [
      [c.text, ground],
      [c.muted, ground],
    ]),
    [c['on-fill'], c.fill],
    [c['on-fill'], mix(c.fill, 0.86, c.text)],
    [c.text, mix(c.fill, 0.28, c.panel)],
    [c.muted, mix(c.fill, 0.12, c.panel)],
  ];
}

test('colours: none of 4,096 makes text unreadable, in dark or light', () => {
  for (let n = 0; n < 4096; n++) {
    const color = `#${n.toString(16).padStart(3, '0').replace(/./g, '$&$&')}`;
    const own = Object.entries(colorTokens(color)).map((entry) => entry.join(': '));
    for (const theme of [0, 1]) {
      const tokens = tokensOf(`${sheet} ${own.join(' ')}`, theme);
      const worst = Math.min(...pairs(tokens).map((pair) => contrast(...pair)));
      assert.ok(worst >= 4.5, `${color} has a contrast of ${worst} in theme ${theme}`);
    }
  }
});

test('colours: one that is readable stays as it is', () => {
  assert.match(colorTokens('#7b1fa2')['--fill'], /^light-dark\(#7b1fa2, /);
  assert.match(colorTokens('#ffb300')['--fill'], /, #ffb300\)$/);
});

test('markdown: HTML, scripts and pictures stay out', () => {
  const html = render('<img src=x onerror=f()>\n\n[a](javascript:f()) ![b](https://example.org/b)');
  assert.doesNotMatch(html, /<img|href="javascript/);
  assert.match(html, /&lt;img src=x/);
});

test('markdown: headings begin below the title of the screen', () => {
  assert.equal(render('# A\n### B'), '<h2>A</h2>\n<h3>B</h3>\n');
  assert.equal(render('## A'), '<h2>A</h2>\n');
});

test('markdown: an address becomes one link, even without a scheme', () => {
  const target = (text) => /href="(.*?)"/.exec(render(text))?.[1];
  assert.equal(target('See www.example.org/a.'), 'http://www.example.org/a');
  assert.equal(target('https://guest@example.org/'), 'https://guest@example.org/');
});

test('markdown: a postal address keeps its lines', () => {
  assert.equal(render('Hill School\r\nMill Lane 4'), '<p>Hill School<br>\nMill Lane 4</p>\n');
});

test('the welcome text has plain and labelled links, but none that runs a script', () => {
  const text = '[Mail](mailto:a@example.org) https://example.org/a [x](javascript:x)';
  assert.deepEqual(welcomePieces(text), [
    { text: 'Mail', href: 'mailto:a@example.org' },
    { text: ' ' },
    { text: 'https://example.org/a', href: 'https://example.org/a' },
    { text: ' [x](javascript:x)' },
  ]);
});
