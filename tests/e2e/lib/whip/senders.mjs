// WHIP encoders: libdatachannel, which OBS uses, and Chromium. With `line`, a lossyRelay of
// loss.mjs, their media takes that way.
import { execFileSync } from 'node:child_process';
import rtc from 'node-datachannel';
import { refusal } from '../available.mjs';
import { sleep, until } from '../cluster.mjs';

const RATES = { video: 90000, audio: 48000 };
const CANDIDATES = /^a=(candidate:|end-of-candidates).*\r\n/gm;

function framesOf(path, kind, options) {
  const input = ['-v', 'error', '-i', path, ...options.split(' ')];
  const output = (format) =>
    execFileSync('ffmpeg', [...input, '-f', format, '-'], { maxBuffer: 1 << 30 });
  const bytes = output('data');
  const table = String(output('framecrc'));
  const [, over, under] = /^#tb 0: (\d+)\/(\d+)/m.exec(table);
  let at = 0;
  return table.match(/^0,.*/gm).map((row) => {
    const [, dts, pts, duration, size] = row.split(',').map(Number);
    const [sent, shown, end] = [dts, pts, pts + duration].map((time) => (time * over) / under);
    at += size;
    return { kind, sent, shown, end, data: bytes.subarray(at - size, at) };
  });
}

/** The frames of a file with H.264 and any sound, for any number of senders. */
export function loadFilm(path) {
  const video = framesOf(path, 'video', '-map 0:v -c copy -bsf:v h264_mp4toannexb');
  const audio = framesOf(path, 'audio', '-map 0:a -ac 2 -c libopus');
  const seconds = Math.max(...video.map((frame) => frame.end));
  const frames = [...video, ...audio.slice(0, Math.round(seconds * 50))];
  // An encoder delivers its first frames of both tracks together.
  const lead = video[0].sent;
  for (const frame of audio) frame.sent += lead;
  return { seconds, frames: frames.sort((a, b) => a.sent - b.sent) };
}

export function postOffer(url, token, body, headers = {}) {
  const all = { 'Content-Type': 'application/sdp', ...headers };
  if (token) all.Authorization = `Bearer ${token}`;
  return fetch(url, { method: 'POST', headers: all, body });
}

function through(line, answer) {
  if (!line) return answer;
  const overUdp = answer.replace(/^a=candidate:\S+ 1 tcp .*\r\n/gm, '');
  return overUdp.replace(/\S+ \d+ typ host/g, `127.0.0.1 ${line.port} typ host`);
}

function addTrack(peer, kind, reports) {
  const isVideo = kind === 'video';
  const [source, type] = isVideo ? [5001, 96] : [5000, 111];
  const media = isVideo ? new rtc.Video('1', 'SendOnly') : new rtc.Audio('0', 'SendOnly');
  media[isVideo ? 'addH264Codec' : 'addOpusCodec'](type);
  media.addSSRC(source, 'test', 'stream', kind);
  const config = new rtc.RtpPacketizationConfig(source, 'test', type, RATES[kind]);
  const chain = isVideo
    ? new rtc.H264RtpPacketizer('StartSequence', config, 1200)
    : new rtc.RtpPacketizer(config);
  if (reports) chain.addToChain(new rtc.RtcpSrReporter(config));
  chain.addToChain(new rtc.RtcpNackResponder(4000));
  const track = peer.addTrack(media);
  track.setMediaHandler(chain);
  return { track, config, origin: config.timestamp };
}

/** The library's clean-up crashes if the garbage collector has freed a connection. */
const allSenders = [];

/** Like OBS, it repeats lost packets, and ignores requests for key frames. */
export class WhipSender {
  pictures = 0; // that it has sent
  isPaused = false; // true: it sends no more frames

  /** Without `reports`, it sends no sender reports. */
  constructor({ reports = true, bindAddress = '127.0.0.1' } = {}) {
    allSenders.push(this);
    this.peer = new rtc.PeerConnection('test', { iceServers: [], bindAddress });
    this.audio = addTrack(this.peer, 'audio', reports);
    this.video = addTrack(this.peer, 'video', reports);
    this.peer.setLocalDescription();
    this.offer = this.peer.localDescription().sdp.replace(CANDIDATES, '');
  }

  /** Connects, and sends `film` again and again. `edit` changes the offer. */
  static async start(film, url, token, options = {}) {
    const sender = new WhipSender(options);
    try {
      await sender.connect(url, token, options);
    } catch (error) {
      sender.close();
      throw error;
    }
    sender.film = film;
    sender.ended = sender.play();
    return sender;
  }

  async connect(url, token, { line, headers, edit = (offer) => offer }) {
    const answer = await postOffer(url, token, edit(this.offer), headers);
    if (answer.status !== 201) throw await refusal(`POST ${url}`, answer);
    this.answer = await answer.text();
    this.location = answer.headers.get('Location');
    this.session = new URL(this.location, url);
    // With candidates in either description, the handshake can overtake the library's own set-up.
    this.peer.setRemoteDescription(this.answer.replace(CANDIDATES, ''), 'answer');
    this.peer.addRemoteCandidate(/candidate:.*/.exec(through(line, this.answer))[0], '0');
    await until('the WHIP connection', () => this.isOpen() || this.hasFailed(), 60_000, 10);
    if (!this.isOpen()) throw new Error('the WHIP connection has failed');
  }

  isOpen() {
    return this.video.track.isOpen() && this.audio.track.isOpen();
  }

  hasFailed() {
    return ['failed', 'closed'].includes(this.peer.state());
  }

  /** Resolves when the connection ends. A new `this.film` follows after the present one. */
  async play() {
    const startMs = performance.now() - 1000 * this.film.frames[0].sent;
    for (let past = 0; ;) {
      const { frames, seconds } = this.film;
      for (const frame of frames) {
        const waitMs = startMs + 1000 * (past + frame.sent) - performance.now();
        if (waitMs > 0) await sleep(waitMs);
        if (this.isPaused || !this.send(frame, past)) return;
      }
      past += seconds;
    }
  }

  send({ kind, shown, data }, past) {
    const { track, config, origin } = this[kind];
    config.timestamp = (origin + Math.round((past + shown) * RATES[kind])) >>> 0;
    try {
      track.sendMessageBinary(data);
      if (kind === 'video') this.pictures++;
    } catch (error) {
      if (this.isOpen()) throw error;
    }
    return this.isOpen();
  }

  /** Ends the session with DELETE. */
  async stop() {
    await fetch(this.session, { method: 'DELETE' }).finally(() => this.close());
  }

  close() {
    this.video.track.close();
    this.audio.track.close();
    this.peer.close();
  }
}

/** The library's threads keep Node.js running until this. */
export const closeWhipLibrary = () => rtc.cleanup();

/** In the page: a moving picture, with 440 Hz on the left and 880 Hz on the right. */
async function offerInPage({ url, token, width, height }) {
  const canvas = Object.assign(document.createElement('canvas'), { width, height });
  const pen = canvas.getContext('2d');
  setInterval(() => {
    for (let i = 0; i < 30; i++) {
      pen.fillStyle = `hsl(${360 * Math.random()} 80% 50%)`;
      pen.fillRect(canvas.width * Math.random(), canvas.height * Math.random(), 20, 20);
    }
  }, 33);
  const sound = new AudioContext({ sampleRate: 48000 });
  const merger = sound.createChannelMerger(2);
  [440, 880].forEach((frequency, side) => {
    const tone = new OscillatorNode(sound, { frequency });
    tone.connect(new GainNode(sound, { gain: 0.3 })).connect(merger, 0, side);
    tone.start();
  });
  const { stream } = merger.connect(sound.createMediaStreamDestination());
  const [video] = canvas.captureStream().getTracks();
  const peer = new RTCPeerConnection({ bundlePolicy: 'max-bundle' });
  const options = { direction: 'sendonly', streams: [stream] };
  peer.addTransceiver(stream.getTracks()[0], options);
  const { sender } = peer.addTransceiver(video, {
    ...options,
    sendEncodings: [{ maxBitrate: 4e6 }],
  });
  await peer.setLocalDescription();
  await sender.setParameters({
    ...sender.getParameters(),
    degradationPreference: 'maintain-resolution',
  });
  const headers = { 'Content-Type': 'application/sdp', Authorization: `Bearer ${token}` };
  const answer = await fetch(url, { method: 'POST', headers, body: peer.localDescription.sdp });
  const session = new URL(answer.headers.get('Location'), url);
  window.whip = { peer, canvas, end: () => fetch(session, { method: 'DELETE', headers }) };
  return { offer: peer.localDescription.sdp, answer: await answer.text() };
}

/** Sends from an open page of any origin. With `onlyTcp`, it gets no UDP candidate. */
export async function sendFromPage(page, url, token, options = {}) {
  const { line, onlyTcp, width = 320, height = 180 } = options;
  const { offer, answer } = await page.evaluate(offerInPage, { url, token, width, height });
  await page.evaluate(
    (sdp) => window.whip.peer.setRemoteDescription({ type: 'answer', sdp }),
    onlyTcp ? answer.replace(/^a=candidate:\S+ 1 udp .*\r\n/gm, '') : through(line, answer),
  );
  const allStats = () =>
    page.evaluate(async () => [...(await window.whip.peer.getStats()).values()]);
  return {
    offer,
    answer,
    stats: async (type, kind) => (await allStats()).find((s) => s.type === type && s.kind === kind),
    resize: (size) => page.evaluate((to) => void Object.assign(window.whip.canvas, to), size),
    close: () => page.evaluate(() => window.whip.peer.close()),
    stop: () => page.evaluate(async () => (await window.whip.end()).status),
  };
}
