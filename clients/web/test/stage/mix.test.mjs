// What a talk puts into the studio's mix, and what the others get of the studio.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from '../load.mjs';
import { person, stage } from './states.mjs';

globalThis.MediaStream = class {
  constructor(tracks) {
    this.tracks = tracks;
  }
  getTracks = () => this.tracks;
  getAudioTracks = () => this.tracks.filter(({ kind }) => kind === 'audio');
  getVideoTracks = () => this.tracks.filter(({ kind }) => kind === 'video');
};
const { joinCapture, mayCaptureOwnAudio, signal } = await load([
  'stage/talk/mix',
  'studio/capture/own_audio',
  '../node_modules/@preact/signals/dist/signals.module.js',
]);

const track = (kind, label, settings) => ({ kind, label, getSettings: () => settings });
const streamOf = (...tracks) => new MediaStream(tracks);

/** A host with two connected speakers. `mixed` names those whose audio is in the mix. */
function join() {
  const inputs = new Map();
  const mixer = { setInput: (name, stream) => inputs.set(name, stream), delayInput() {} };
  const capture = {
    scene: {},
    mixer,
    streams: signal({}),
    setPrivateAudio: (isPlaying) => (capture.isPrivate = isPlaying),
  };
  const peerOf = (id) => ({
    stream: signal(streamOf(track('audio', id))),
    playout: signal(),
    hasVideo: signal(false),
  });
  const talk = {
    state: signal(),
    self: signal(person(0)),
    connection: signal('connected'),
    peers: signal(new Map([1, 2].map((id) => [id, peerOf(id)]))),
    setLocal: (stream) => (talk.sent = stream?.tracks.map(({ label }) => label)),
    setMixes: (mixes) => (talk.mixes = mixes),
  };
  const show = (...speakers) => (talk.state.value = stage(0, [person(0), ...speakers]));
  const mixed = () => [...inputs.values()].filter(Boolean).map(({ tracks }) => tracks[0].label);
  return { talk, capture, show, mixed, stop: joinCapture(talk, capture) };
}

test('the mix has the audio of those who are on air and not muted, from the state on', () => {
  const { show, mixed } = join();
  show(person(1), person(2, 'backstage'));
  assert.deepEqual(mixed(), [1]);
  show(person(1, 'on_air', { muted: true }), person(2));
  assert.deepEqual(mixed(), [2]);
  show(person(1), person(2, 'backstage'));
  assert.deepEqual(mixed(), [1]);
  show();
  assert.deepEqual(mixed(), []);
});

test('a page without its socket mixes no speaker, because its state may be old', () => {
  const { talk, show, mixed } = join();
  show(person(1));
  talk.connection.value = 'reconnecting';
  assert.deepEqual(mixed(), []);
  talk.connection.value = 'connected';
  assert.deepEqual(mixed(), [1]);
});

test("the others get the microphone and the screen, but not the screen's audio", () => {
  const { talk, capture } = join();
  const devices = {
    microphone: streamOf(track('audio', 'microphone')),
    camera: streamOf(track('video', 'camera')),
  };
  capture.streams.value = devices;
  assert.deepEqual(talk.sent, ['microphone', 'camera']);
  const screen = streamOf(track('audio', 'system'), track('video', 'screen'));
  capture.streams.value = { ...devices, screen };
  assert.deepEqual(talk.sent, ['microphone', 'screen']);
});

test("the system's audio counts as a leak while someone backstage is heard", () => {
  const { capture, show } = join();
  show(person(1), person(2, 'backstage'));
  assert.equal(capture.isPrivate, true);
  show(person(1), person(2, 'backstage', { muted: true }));
  assert.equal(capture.isPrivate, false);
  const leaks = (displaySurface, audio) =>
    mayCaptureOwnAudio(streamOf(track('video', '', { displaySurface }), track('audio', '', audio)));
  assert.deepEqual(
    [leaks('monitor', {}), leaks('monitor', { restrictOwnAudio: true }), leaks('browser', {})],
    [true, false, false],
  );
});

test('after the end, the studio is as before', () => {
  const { talk, capture, show, mixed, stop } = join();
  const state = () => [!!capture.scene.director, !!capture.mixer.backlogWatch, capture.isPrivate];
  show(person(1), person(2, 'backstage'));
  assert.deepEqual([...state(), talk.mixes], [true, true, true, true]);
  stop();
  show(person(1), person(2));
  assert.deepEqual([...state(), talk.mixes], [false, false, false, false]);
  assert.deepEqual([mixed(), talk.sent], [[], undefined]);
});
