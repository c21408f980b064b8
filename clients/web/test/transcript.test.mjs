// The search in a transcript, the marks in search results, and the times in a description.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

const { automaticLanguages, Finder, withMoments } = await load([
  'player/variants.ts',
  'recording/moments.ts',
  'transcript/finder.ts',
]);

/** The texts, with each match in brackets. */
function marked(texts, query, how = 'find') {
  const finder = new Finder(texts);
  const matches = finder[how](query);
  const shown = ({ text, match }) => (match === undefined ? text : `[${text}]`);
  return texts.map((_, cue) => finder.pieces(cue, matches).map(shown).join(''));
}

test('a phrase is found across lines, cues and punctuation', () => {
  assert.deepEqual(marked(['Next, the Cycle', 'lane.\nThe cycle,\nlane', 'no'], ' cycle  lane'), [
    'Next, the [Cycle]',
    '[lane].\nThe [cycle,\nlane]',
    'no',
  ]);
  assert.deepEqual(marked(['東京', '都の予算'], '東京都'), ['[東京]', '[都]の予算']);
});

test('case, accents and vowel marks do not matter, and the text keeps them', () => {
  assert.deepEqual(marked(['😀 Cafe\u0301, CAFÉ'], 'cafe'), ['😀 [Cafe\u0301], [CAFÉ]']);
  assert.deepEqual(marked(['Straße, ﬁne, ΟΔΟΣ'], 'strasse fine οδος'), ['[Straße, ﬁne, ΟΔΟΣ]']);
  assert.deepEqual(marked(['في المَدْرَسَةِ غدًا'], 'المدرسة'), ['في [المَدْرَسَةِ] غدًا']);
  assert.deepEqual(marked(['It’s'], "it's"), ['[It’s]']);
});

test('a query is text, and an empty one finds nothing', () => {
  assert.deepEqual(marked(['a.b (c) a-b \\'], '.b (c'), ['a[.b (c]) a-b \\']);
  assert.deepEqual(marked(['a-b \\'], '-b \\'), ['a[-b \\]']);
  for (const query of ['', '  ', '\u0301']) assert.deepEqual(new Finder(['a']).find(query), []);
});

test('a match knows its cue, and a search can begin at any cue', () => {
  const finder = new Finder(['aa', 'b', 'a']);
  const matches = finder.find('a');
  assert.deepEqual(
    matches.map((match) => finder.cueOf(match)),
    [0, 0, 2],
  );
  assert.equal(finder.firstFrom(1, matches), 2);
});

test('a passage marks each word of the query where a word begins', () => {
  const texts = ['A plane on the lanes, a cycle', '新しい予算案'];
  assert.deepEqual(marked(texts, '"cycle" lane 予算', 'findEach'), [
    'A plane on the [lane]s, a [cycle]',
    '新しい[予算]案',
  ]);
});

test('times within the video are moments, and the text stays whole', () => {
  const moments = (text) => {
    const pieces = withMoments(text, 7200);
    assert.equal(pieces.map((piece) => piece.text).join(''), text);
    return pieces.flatMap(({ seconds }) => seconds ?? []);
  };
  assert.deepEqual(moments('0:00 Start (6:10-7:20), 1:02:03. 75:30:'), [0, 370, 440, 3723, 4530]);
  assert.deepEqual(moments('التصويت عند ٦:١٠ ثم 7:20'), [370, 440]);
  assert.deepEqual(moments('投票は６：１０から'), [370]);
  assert.deepEqual(moments('2:00:00 6:60 1:60:00 6:1 16:9 6:100 1.5:30 1:02:03:04 6.10'), []);
  assert.deepEqual(moments('v1:20 2027-01-09T10:00 7:30pm 7:30 p.m. 19:30 Uhr'), []);
  assert.deepEqual(moments('6:10 Amendments'), [370]);
});

test('the master playlist says which captions are automatic', () => {
  const row = (tag, more = '') => `#EXT-X-MEDIA:TYPE=SUBTITLES,NAME="x",LANGUAGE="${tag}"${more}`;
  const master = [row('de'), row('en', ',CHARACTERISTICS="public.machine-generated"')].join('\n');
  assert.deepEqual(automaticLanguages(master), ['en']);
});
