// The page's main paths, for a browser that Playwright does not drive. A driver has:
//
//   open(url)               loads a page
//   enterFrame()            until the next `open`, the others act on the page's iframe
//   evaluate(fn, ...args)   runs a function in the page
//   type(text)              presses real keys; \n is Enter, and ←↑→↓ are the arrows
//   close()
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { after, before, test } from 'node:test';
import { Chat } from '../lib/chat.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { offers, recording } from '../lib/media.mjs';
import { signUpReady } from '../lib/people.mjs';
import { join } from '../lib/site.mjs';
import { publish } from '../lib/stream.mjs';
import { Tab } from './tab.mjs';

const PICTURE = 'testsrc2=size=320x180:rate=15';
const RECORDING_S = 24;
const LIVE_BUTTON = '.player .live-button';
const PLAY_BUTTON = '.player .play-button';
let cluster, node, owner, encoders, driver, tab;

async function startSite() {
  const config = 'accounts.signup = open\nmedia.ladder = 90p';
  const options = { https: true, direct: 'WebKit has no option to resolve the public names' };
  cluster = await Cluster.start(config, undefined, 1, options);
  [node] = cluster.nodes;
  const [live, past] = [await cluster.channel('mara'), await cluster.channel('sora')];
  owner = live.owner;
  encoders = [
    publish(`${node.rtmp}/${live.key}`, undefined, PICTURE),
    publish(`${node.rtmp}/${past.key}`, RECORDING_S, PICTURE),
  ];
  await signUpReady(cluster);
  await join(cluster, 'vera');
  await offers(node, 'mara', ['source', '90p']);
}

async function watchLive(mode) {
  await tab.open(`${node.https}/robots.txt`);
  await driver.evaluate((isInstant) => {
    localStorage.clear();
    if (!isInstant) localStorage.setItem('weir.instant', 'false');
  }, mode === 'instant');
  await tab.open(`${node.https}/mara`);
  await tab.plays({ mode, isEndless: true });
}

async function changeQuality(mode) {
  await watchLive(mode);
  for (const height of [90, 180]) {
    await tab.press('.player .settings-button');
    await tab.press('[role=menuitemradio]', `${height}p`);
    await tab.plays({ height });
    assert.equal(await tab.mode(), mode);
  }
}

async function pause(mode) {
  await watchLive(mode);
  await tab.press(PLAY_BUTTON);
  await tab.reaches('a pause', (video) => video.paused);
  await tab.shows('.player.behind');
  await tab.press(PLAY_BUTTON);
  await tab.plays();
  await tab.press(LIVE_BUTTON);
  await tab.shows('.player:not(.behind)');
  await tab.plays({ mode });
}

/** After the node's pause the player is late, and other browsers play faster. */
async function keepSpeed(mode) {
  await watchLive(mode);
  node.process.kill('SIGSTOP');
  try {
    await tab.stands();
  } finally {
    node.process.kill('SIGCONT');
  }
  await tab.plays({}, 8);
  assert.deepEqual(await tab.speeds(), [1]);
}

async function takePart(t) {
  await tab.open(`${node.https}/mara`);
  await tab.press('a', 'Log in');
  await tab.fill('input[name=name]', 'vera');
  await tab.fill('input[name=password]', 'correct horse\n');
  await tab.shows('.chat.loaded');
  await tab.press('button', 'Follow');
  await until('a follower', async () => (await node.json('/api/channels/mara')).followers === 1);

  const chat = await Chat.open(node.ws, { room: 'mara', token: owner.token });
  t.after(() => chat.close());
  await tab.fill('.chat textarea', 'good evening\n');
  await chat.wait((message) => message.text === 'good evening');
  await chat.send('welcome 🏮');
  await tab.shows('.chat .text', 'welcome 🏮');

  await tab.open(`${node.https}/mara`);
  await tab.shows('button', 'Following');
}

async function seekInRecording() {
  const { broadcast } = await recording(node, 'sora');
  await tab.open(`${node.https}/sora/vod/${broadcast}`);
  await tab.plays();
  for (const to of [15, 3]) {
    await tab.press(PLAY_BUTTON);
    await tab.reaches('a pause', (video) => video.paused);
    await tab.slide('.seek input', to);
    await tab.reaches(`second ${to}`, (video) => !video.seeking && Math.abs(video.time - to) < 1);
    await tab.press(PLAY_BUTTON);
    await tab.plays();
  }
}

async function watchRecording() {
  const { broadcast } = await recording(node, 'sora');
  await tab.open(`${node.https}/sora/vod/${broadcast}?t=1`);
  await tab.plays({}, 1);
}

const named = (name) => `.ctl [aria-label="${name}"]`;

async function hearStates() {
  await watchRecording();
  await tab.press(named('Pause (k)'));
  await tab.shows(named('Play (k)'));
  await tab.shows('.seek input[aria-valuetext*=" of 0:2"]');
  for (let i = 0; i < 2; i++) {
    await tab.press('.mute-button'); // a browser may have begun without sound
    const isMuted = await driver.evaluate(() => document.querySelector('video').muted);
    await tab.shows(named(isMuted ? 'Unmute (m)' : 'Mute (m)'));
  }
  await tab.press('.theatre-button[aria-pressed=false]');
  await tab.press('.theatre-button[aria-pressed=true]');
  await tab.press(named('Full screen (f)'));
  await tab.press(named('Exit full screen (f)'));
  await tab.shows(named('Full screen (f)'));
  const artist = () => navigator.mediaSession?.metadata.artist ?? 'no Media Session';
  assert.match(await driver.evaluate(artist), /^(sora|no Media Session)$/);
}

/** A narrow picture gets the layout of a phone. */
async function useSheet() {
  await watchRecording();
  await driver.evaluate(() => (document.querySelector('.stage').style.width = '320px'));
  await tab.press('.compact .settings-button');
  await tab.press('.sheet [role=menuitemradio]', '1.5×');
  await tab.reaches('the speed', (video) => video.speed === 1.5);
  await tab.shows('.settings-button[aria-expanded=false]:focus');
}

async function useArrows() {
  await watchRecording();
  await tab.press(PLAY_BUTTON);
  await tab.reaches('a pause', (video) => video.paused);
  await tab.slide('.seek input', 2);
  await tab.reaches('second 2', (video) => !video.seeking && Math.abs(video.time - 2) < 1);
  await tab.fill('.seek input', '→');
  await tab.reaches('second 12', (video) => Math.abs(video.time - 12) < 1);
  await tab.press('.settings-button');
  await tab.shows('[role=menuitemradio][aria-checked=true]:focus');
  await driver.type('↓');
  await tab.shows('[role=menuitemradio][aria-checked=false]:focus');
}

/** No browser's own spatial navigation helps here. */
async function useRemote(t) {
  const setTv = (value) => driver.evaluate((is) => localStorage.setItem('weir.tv', is), value);
  await tab.open(`${node.https}/robots.txt`);
  await setTv('1');
  t.after(() => setTv('0'));
  await watchRecording();
  await tab.shows('html[data-tv]');
  await tab.press(PLAY_BUTTON);
  const reach = (selector, key) =>
    until(`the focus on ${selector}`, async () => {
      await driver.type(key);
      return driver.evaluate((wanted) => document.activeElement.matches(wanted), selector);
    });
  await reach('.full-button', '→');
  await reach('main :not(.player, .player *)', '↓');
}

async function browse() {
  await watchLive('instant');
  await driver.evaluate(() => (document.querySelector('video').id = 'first'));
  await tab.press('.top .logo');
  await tab.shows('.mini video#first');
  await tab.plays();
  await tab.press('.mini a');
  await tab.shows('.watch video#first');
  await tab.plays();
}

async function outlastStream(t) {
  const { key } = await cluster.channel('noor');
  const goLive = () => {
    const encoder = publish(`${node.rtmp}/${key}`, undefined, PICTURE);
    t.after(() => encoder.stop());
    return encoder;
  };
  const first = goLive();
  await tab.open(`${node.https}/noor`);
  await tab.plays();
  await driver.evaluate(() => (document.querySelector('video').id = 'first'));
  await tab.press('.full-button');
  await tab.shows(':root:fullscreen');
  await first.stop();
  await tab.shows(':root:fullscreen .player.still');
  goLive();
  await tab.shows(':root:fullscreen video#first');
  await tab.plays();
  await tab.press(named('Exit full screen (f)'));
}

async function embed(t) {
  const blog = createServer((_, response) => {
    response.setHeader('Content-Type', 'text/html');
    response.end(`<iframe src="${node.https}/embed/mara" width="640" height="360"
      allow="autoplay"></iframe>`);
  });
  t.after(() => {
    blog.close();
    blog.closeAllConnections();
  });
  await once(blog.listen(0, '127.0.0.2'), 'listening');
  await tab.open(`http://127.0.0.2:${blog.address().port}/`);
  await tab.enterFrame();
  await tab.plays();
}

/** Errors of the page's scripts fail the test. */
function path(name, walk) {
  test(name, async (t) => {
    await walk(t);
    assert.deepEqual(await tab.takeErrors(), []);
  });
}

export function testMainPaths(startDriver, { keepsSpeed = false } = {}) {
  before(async () => {
    await startSite();
    driver = await startDriver(cluster.dir);
    tab = new Tab(driver);
  });
  after(async () => {
    try {
      await driver?.close();
    } finally {
      await Promise.all((encoders ?? []).map((encoder) => encoder.stop()));
      await cluster?.stop();
    }
  });
  for (const mode of ['instant', 'hls']) {
    path(`${mode}: live video plays, and changes its quality`, () => changeQuality(mode));
    path(`${mode}: a viewer pauses, continues, and returns to live`, () => pause(mode));
  }
  path('a viewer logs in, follows and chats', takePart);
  path('a recording plays, and seeks in both directions', seekInRecording);
  path('the controls say their states', hearStates);
  path('a small picture has its settings in a sheet', useSheet);
  path('arrow keys seek, and move in a menu', useArrows);
  path('in TV mode, arrow keys reach full screen and leave the picture', useRemote);
  path('the video plays on while its viewer browses', browse);
  path('the video element and full screen outlast a stream', outlastStream);
  path('another site embeds the player', embed);
  for (const mode of keepsSpeed ? ['instant', 'hls'] : []) {
    path(`${mode}: a late player keeps its speed`, () => keepSpeed(mode));
  }
}
