// Each rule of the validator has a presentation that breaks it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './presentation.mjs';
import { rules, validate } from './rules.mjs';

const BASE = 'http://site.example/';
const BITS = { high: 1_800_000, low: 800_000, audio: 200_000, keys: 50_000 }; // of a segment
const ATTRIBUTES = 'CODECS="avc1.64001f,mp4a.40.2",FRAME-RATE=30,AUDIO="a"';
const MASTER = `#EXTM3U
#EXT-X-MEDIA:TYPE=AUDIO,GROUP-ID="a",NAME="Main",LANGUAGE="en",URI="audio.m3u8"
#EXT-X-STREAM-INF:BANDWIDTH=1000000,AVERAGE-BANDWIDTH=1000000,RESOLUTION=1280x720,${ATTRIBUTES}
high.m3u8
#EXT-X-STREAM-INF:BANDWIDTH=500000,AVERAGE-BANDWIDTH=500000,RESOLUTION=640x360,${ATTRIBUTES}
low.m3u8
#EXT-X-I-FRAME-STREAM-INF:BANDWIDTH=25000,CODECS="avc1.64001f",RESOLUTION=640x360,URI="keys.m3u8"
`;
const HINT = '#EXT-X-PRELOAD-HINT:TYPE=PART,URI="c"';
const reportOf = (name) => `#EXT-X-RENDITION-REPORT:URI="${name}.m3u8",LAST-MSN=6,LAST-PART=1`;

function mediaPlaylist(name, kind) {
  const hasParts = kind === 'live' && name !== 'keys';
  const others = ['high', 'low', 'audio'].filter((other) => other !== name);
  const only = (applies, ...lines) => (applies ? lines : []);
  return [
    '#EXTM3U\n#EXT-X-VERSION:6\n#EXT-X-TARGETDURATION:2\n#EXT-X-DISCONTINUITY-SEQUENCE:0',
    ...only(name === 'keys', '#EXT-X-I-FRAMES-ONLY'),
    kind === 'live' ? '#EXT-X-SERVER-CONTROL:PART-HOLD-BACK=1.5' : '#EXT-X-PLAYLIST-TYPE:VOD',
    ...only(hasParts, '#EXT-X-PART-INF:PART-TARGET=0.5'),
    '#EXT-X-MAP:URI="init.mp4"\n#EXT-X-PROGRAM-DATE-TIME:2026-01-02T03:04:05Z',
    ...[0, 1, 2, 3, 4, 5].map((n) => `#EXTINF:2,\n${name}-${n}`),
    ...only(hasParts, '#EXT-X-PART:DURATION=0.5,URI="a"', '#EXT-X-PART:DURATION=0.45,URI="b"'),
    ...only(hasParts, HINT),
    ...only(kind === 'live', ...others.map(reportOf)),
    ...only(kind === 'vod', '#EXT-X-ENDLIST'),
  ].join('\n');
}

function mediaOf(file) {
  const [name, n] = file.split('-');
  const common = { start: 2 * n, end: 2 * n + 2, encoding: name, startsWithKey: true };
  const video = { codec: 'avc1.64001f', width: 640, samples: name === 'keys' ? 1 : 60 };
  const track = name === 'audio' ? { codec: 'mp4a', channels: 2, samples: 94 } : video;
  return { bits: BITS[name], tracks: [{ ...common, ...track }] };
}

/** `edit` is [playlist, text, replacement], or a function that changes a segment's media. */
async function brokenRules(kind, edit = () => {}) {
  const [file, from, to] = Array.isArray(edit) ? edit : [];
  const source = {
    text(url) {
      const name = url.slice(BASE.length, -'.m3u8'.length);
      const text = name === 'master' ? MASTER : mediaPlaylist(name, kind);
      return name === file ? text.replace(from, to) : text;
    },
    segment({ url }) {
      const name = url.slice(BASE.length);
      const media = /^\w+-\d$/.test(name) ? mediaOf(name) : undefined;
      if (media && !file) edit(name, media, media.tracks[0]);
      return media;
    },
  };
  return Object.keys(validate(await load(`${BASE}master.m3u8`, source)));
}

const changed = (segment, fields) => (name, _, track) => {
  if (name === segment) Object.assign(track, fields);
};
const enlarged = (name, media) => {
  if (name === 'low-2') media.bits *= 1.5;
};

// By the start of the rule's name.
const CASES = {
  'RFC 3.1.2': ['vod', ['low', /#EXT-X-MAP.*/, '']],
  'RFC 4.2': ['vod', ['master', 'FRAME-RATE=30', 'FRAME-RATE=30,FRAME-RATE=30']],
  'RFC 4.4:': ['vod', ['master', 'NAME="Main",', '']],
  'RFC 4.4.1.1': ['vod', ['master', '#EXTM3U', '\n#EXTM3U']],
  'RFC 4.4.1.2': ['vod', ['low', 'low-2', 'low-2\n#EXT-X-TARGETDURATION:2']],
  'RFC 4.4.3.1: no segment': ['live', ['audio', 'EXTINF:2,', 'EXTINF:2.6,']],
  'RFC 4.4.3.1: the target': ['vod', ['low', 'DURATION:2', 'DURATION:2.0']],
  'RFC 4.4.3.2': ['live', ['low', 'low-0', 'low-0\n#EXT-X-MEDIA-SEQUENCE:0']],
  'RFC 4.4.3.7': ['live', ['low', /#EXT-X-PART-INF.*/, '']],
  'RFC 4.4.3.8: CAN-SKIP': ['live', ['low', 'BACK=1.5', 'BACK=1.5,CAN-SKIP-UNTIL=11.9']],
  'RFC 4.4.3.8: HOLD-BACK': ['live', ['low', 'BACK=1.5', 'BACK=1.5,HOLD-BACK=5.9']],
  'RFC 4.4.4.1': ['vod', ['low', '#EXTINF:2,\nlow-2', 'low-2']],
  'RFC 4.4.4.9: a part': ['live', ['low', 'DURATION=0.5', 'DURATION=0.42']],
  'RFC 4.4.4.9: a segment': ['live', ['low', 'URI="a"', 'URI="a"\n#EXT-X-DISCONTINUITY']],
  'RFC 4.4.4.9: no part': ['live', ['low', 'DURATION=0.5', 'DURATION=0.51']],
  'RFC 4.4.5.3': ['vod', ['low', 'low-5', `low-5\n${HINT}`]],
  'RFC 4.4.5.4': ['live', ['low', '"high.m3u8"', `"${BASE}high.m3u8"`]],
  'RFC 4.4.6:': ['vod', ['master', '#EXTM3U', '#EXTM3U\n#EXT-X-TARGETDURATION:2']],
  'RFC 4.4.6.1:': ['vod', ['master', 'NAME="Main"', 'NAME="Main",DEFAULT=YES,AUTOSELECT=NO']],
  'RFC 4.4.6.1.1: a group has distinct': ['vod', ['master', /#EXT-X-MEDIA.*\n/, '$&$&']],
  'RFC 4.4.6.1.1: a group has at most': [
    'vod',
    ['master', /(#EXT-X-MEDIA.*)"Main"(.*\n)/, '$1"A",DEFAULT=YES$2$1"B",DEFAULT=YES$2'],
  ],
  'RFC 4.4.6.2: a variant': ['vod', ['master', 'AUDIO="a"', 'AUDIO="a",SUBTITLES="b"']],
  'RFC 6.2.1': ['vod', ['low', 'low-5', 'missing']],
  'RFC 6.2.2': ['live', ['low', /#EXTINF[^]*low-3/, '#EXT-X-MEDIA-SEQUENCE:4']],
  'RFC 6.2.4: CODECS': ['vod', changed('low-3', { codec: 'avc1.42c01f' })],
  'RFC 6.2.4: all playlists have dates': ['vod', ['keys', /#EXT-X-PROGRAM.*/, '']],
  'RFC 6.2.4: all playlists have one EXT-X-PLAYLIST': ['vod', ['low', 'TYPE:VOD', 'TYPE:EVENT']],
  'RFC 6.2.4: all playlists have one target': ['vod', ['low', 'DURATION:2', 'DURATION:3']],
  'RFC 6.2.4: all playlists have one EXT-X-SERVER': ['live', ['keys', 'BACK=1.5', 'BACK=2']],
  'RFC 6.2.4: all playlists have the same': [
    'vod',
    ['low', 'low-2', 'low-2\n#EXT-X-DISCONTINUITY'],
  ],
  'RFC 8': ['vod', ['low', 'VERSION:6', 'VERSION:5']],
  'RFC B.1: a playlist': ['live', ['low', HINT, '']],
  'RFC B.1: playlists': ['live', ['keys', reportOf('low'), '']],
  'Apple 1.26': ['vod', ['master', 'AVERAGE-BANDWIDTH=500000', 'AVERAGE-BANDWIDTH=400000']],
  'Apple 1.27': ['vod', enlarged],
  'Apple 1.29': ['live', enlarged],
  'Apple 2.3': ['vod', changed('low-0', { width: undefined, codec: 'mp4a', channels: 6 })],
  'Apple 6.1': ['vod', ['master', /#EXT-X-I-FRAME.*/, '']],
  'Apple 6.8': ['vod', changed('keys-1', { samples: 2 })],
  'Apple 7.3': ['vod', changed('audio-3', { start: 6.021 })],
  'Apple 7.4': ['vod', changed('low-3', { startsWithKey: false })],
  'Apple 8.1:': ['vod', changed('low-5', { end: 11.9 })],
  'Apple 8.4': ['live', ['low', /#EXT-X-PROGRAM.*/, '']],
  'Apple 8.7': ['vod', ['audio', '#EXTINF:2,\naudio-5', '']],
  'Apple 8.10': ['vod', ['master', 'LANGUAGE="en",', '']],
  'Apple 8.11': ['live', ['low', '#EXTINF:2,\nlow-5', '']],
  'Apple 8.13': ['vod', changed('low-3', { encoding: 'other' })],
  'Apple 8.17': ['live', ['low', '#EXT-X-DISCONTINUITY-SEQUENCE:0', '']],
  'Apple 9.1,': ['vod', ['master', 'FRAME-RATE=30,', '']],
  'Apple 9.16': ['vod', ['master', '1280x720', '1280x720,VIDEO-RANGE=PQ']],
  'Apple 9.19': ['vod', ['master', '1280x720', '1280x720,SCORE=2']],
  'Apple 14.3': ['live', ['low', 'PART-TARGET=0.5', 'PART-TARGET=0.6']],
  'a recording has no gaps': ['vod', ['low', 'low-2', 'low-2\n#EXT-X-GAP']],
  'a smaller picture': ['live', ['master', ':BANDWIDTH=500000', ':BANDWIDTH=1000000']],
  'all variants have one aspect': ['vod', ['master', '640x360', '360x640']],
};

test('the unchanged presentations break no rule', async () => {
  assert.deepEqual([await brokenRules('live'), await brokenRules('vod')], [[], []]);
});

test('the exceptions of the RFC break none of its rules', async () => {
  const exceptions = [
    ['vod', ['keys', 'DURATION:2', 'DURATION:3']],
    ['vod', ['keys', 'VERSION:6', 'VERSION:5']],
    ['live', ['low', 'DURATION=0.5', 'DURATION=0.1,INDEPENDENT=YES']],
    ['live', ['low', 'DURATION=0.45', 'DURATION=0.1']],
    ['live', ['low', /0\.5(,URI="a"\n.*)/, '0.1$1,GAP=YES']],
    ['live', ['low', /#EXTINF:2,\nlow-[2-5]\n/g, '']],
  ];
  for (const [kind, edit] of exceptions) {
    const broken = (await brokenRules(kind, edit)).filter((rule) => rule.startsWith('RFC'));
    assert.deepEqual(broken, [], edit.join(' '));
  }
});

for (const rule of Object.keys(rules)) {
  test(rule, async () => {
    const cases = Object.keys(CASES).filter((start) => rule.startsWith(start));
    assert.equal(cases.length, 1, 'it has one case');
    assert.ok((await brokenRules(...CASES[cases[0]])).includes(rule));
  });
}
