// No address passes between the pages of a stage. The golden files are descriptions of browsers.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { load } from '../load.mjs';
import { NODE } from './states.mjs';

const { credentialsOf, forPeer, fromPeer } = await load('stage/talk/descriptions');

const NAMES = ['chromium-offer', 'chromium-answer', 'firefox-offer', 'firefox-answer'];
const golden = (name) => readFileSync(new URL(`golden/${name}.sdp`, import.meta.url), 'utf8');
const linesOf = (sdp) => sdp.trim().split(/\r?\n/);
const matching = (sdp, pattern) => linesOf(sdp).filter((line) => pattern.test(line));
const PATH = {
  ufrag: 'node',
  password: 'thePasswordOfTheNodeSide',
  candidates: [NODE, { ...NODE, transport: 'tcp' }],
};
const received = (sdp) => fromPeer(sdp, PATH);
const ADDRESSES = ['203.0.113.7', '2001:db8::7', 'spy.example'];

for (const name of NAMES) {
  const sdp = golden(name);

  test(`${name}: the peer gets no candidate, address or ICE credential`, () => {
    const sent = forPeer(sdp);
    assert.match(sdp, /a=candidate/);
    assert.doesNotMatch(sent, /candidate|a=ice-|a=rtcp:/);
    assert.deepEqual([...new Set(sent.match(/\d+(\.\d+){3}/g))], ['0.0.0.0']);
    for (const secret of Object.values(credentialsOf(sdp))) {
      assert.ok(sdp.includes(secret) && !sent.includes(secret));
    }
  });

  test(`${name}: the receiver sees the node as an ICE-lite peer with the other's key`, () => {
    const result = received(forPeer(sdp));
    const distinct = (pattern) => [...new Set(matching(result, pattern))];
    assert.deepEqual(distinct(/^a=(ice-|candidate)/), [
      'a=ice-lite',
      'a=ice-ufrag:node',
      `a=ice-pwd:${PATH.password}`,
      'a=candidate:1 1 udp 2130706431 198.51.100.9 8189 typ host',
      'a=candidate:2 1 tcp 1518280191 198.51.100.9 8189 typ host tcptype passive',
    ]);
    assert.deepEqual(distinct(/^a=fingerprint/), [matching(sdp, /^a=fingerprint/)[0]]);
    assert.deepEqual(distinct(/^a=setup/), [
      name.endsWith('offer') ? 'a=setup:active' : 'a=setup:passive',
    ]);
  });

  test(`${name}: Opus, VP8 and the one stream of both tracks remain`, () => {
    const result = received(forPeer(sdp));
    const codecs = matching(result, /^a=rtpmap/).map((line) => line.split(/[ /]/)[1]);
    assert.deepEqual(codecs, ['opus', 'VP8', 'rtx']);
    const streams = matching(result, /^a=msid:/).map((line) => line.split(' ')[0]);
    assert.deepEqual(streams, [streams[0], streams[0]]);
    assert.deepEqual(matching(result, /cname/), matching(sdp, /cname/));
    assert.match(result, /a=rtcp-fb:\d+ nack pli/);
  });

  test(`${name}: an address in place of any word, or after any line, does not pass`, () => {
    const lines = linesOf(sdp);
    let accepted = 0;
    for (const address of ADDRESSES) {
      const candidate = `a=candidate:9 1 udp 1 ${address} 9 typ host`;
      const endings = [' ', ';', '\r', '\n', '\0', '\u2028'].map((mark) => mark + candidate);
      lines.forEach((line, index) => {
        const replaced = [...line.matchAll(/[^ :=;/]+/g)].map((word) => {
          return line.slice(0, word.index) + address + line.slice(word.index + word[0].length);
        });
        for (const changed of [...replaced, ...endings.map((ending) => line + ending)]) {
          const hostile = lines.map((old, at) => (at === index ? changed : old)).join('\r\n');
          for (const rewrite of [forPeer, received]) {
            let result = '';
            try {
              result = rewrite(hostile);
              accepted++;
            } catch (error) {
              assert.match(error.message, /^The description /);
            }
            assert.ok(!result.includes(address), changed);
          }
        }
      });
    }
    assert.ok(accepted > lines.length);
  });
}

test("a peer can't replace the node's credentials or raise the audio's bitrate", () => {
  const sdp = golden('chromium-offer');
  const hostile = sdp
    .replace('useinbandfec=1', 'stereo=1;maxaveragebitrate=510000')
    .replace('a=mid:1', 'a=mid:1\r\nb=AS:90000\r\na=ice-ufrag:mine\r\na=ice-options:renomination');
  assert.notEqual(hostile, sdp);
  assert.equal(received(hostile), received(sdp));
});

test('a description with other sections, codecs or no key is refused', () => {
  const sdp = golden('chromium-offer');
  for (const wrong of [
    '',
    `${sdp}m=application 9 UDP/DTLS/SCTP webrtc-datachannel\r\n`,
    sdp.replace('m=video', 'm=audio'),
    sdp.replaceAll('VP8', 'VP7'),
    sdp.replaceAll('a=fingerprint', 'a=thumb'),
    sdp + 'a=sendrecv\r\n'.repeat(3000),
  ]) {
    assert.throws(() => received(wrong), /The description /);
  }
});
