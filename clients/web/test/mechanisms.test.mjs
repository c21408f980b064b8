// Screens use the common forms and lists (docs/internals/mechanisms.md#forms-and-lists).
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sourcesIn } from './sources.mjs';

const sources = sourcesIn('../src', /(?<!\.d)\.tsx?$/);
const pathsWith = (isWrong) => sources.filter(({ text }) => isWrong(text)).map(({ path }) => path);

test('only the form mechanism renders a form, except for searches', () => {
  assert.deepEqual(
    pathsWith((text) => /<form\s(?![^>]*role="search")/.test(text)),
    ['../src/parts/form.tsx'],
  );
});

test('only the router changes the history', () => {
  assert.deepEqual(
    pathsWith((text) => /history\.(push|replace)State/.test(text)),
    ['../src/app/visit.ts'],
  );
});

test('whoever requests a list with pages follows them, or asks for a chosen part', () => {
  const [shapes] = sourcesIn('../../../nodes/api/openapi', /\.shapes$/);
  const paged = [
    ...shapes.text.matchAll(/^(\w+) =(?:[^;]*\bPaged\b| \{\w+: \w+\[\], next\b)/gm),
  ].map(([, name]) => name);
  const request = new RegExp(`\\b(?:ask|json|listFor)<(?:${paged.join('|')})>`);
  const isCut = (text) =>
    request.test(text) &&
    !/\bafter\b[ ,:=')]|[?&](?:limit|name)=|\blimit:/.test(text.replace(/(\/\/|\/\*\*) .*/g, ''));
  assert.ok(isCut("ask<BroadcastList>('GET', path)"));
  assert.deepEqual(pathsWith(isCut), []);
});
