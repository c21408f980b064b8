// Watches what a page's socket and its RTCPeerConnections receive. It changes nothing.
import { until } from '../lib/cluster.mjs';

/** Runs in the page, before its own scripts. */
export function observe() {
  const observed = { messages: [], connections: [], origin: undefined };
  window.observed = observed;
  window.WebSocket = class extends WebSocket {
    constructor(url, protocols) {
      super(url, protocols);
      if (!String(url).includes('/api/stage')) return;
      this.addEventListener('message', ({ data }) => {
        observed.origin = new URL(url).origin.replace('ws', 'http');
        if (JSON.parse(data).type !== 'pong') observed.messages.push(data);
      });
    }
  };
  window.RTCPeerConnection = class extends RTCPeerConnection {
    constructor(options) {
      super(options);
      observed.connections.push(this);
    }
  };
}

/** The newest message of the type `stage`. */
export async function stageOf(page) {
  const messages = await page.evaluate('observed.messages');
  return messages.map((text) => JSON.parse(text)).findLast(({ type }) => type === 'stage');
}

/** Runs in the page. */
async function readPair(ufrag) {
  const connection = window.observed.connections.find((one) =>
    one.remoteDescription?.sdp.includes(`a=ice-ufrag:${ufrag}\r`),
  );
  if (connection?.connectionState !== 'connected') return undefined;
  const all = [...(await connection.getStats()).values()];
  const inbound = (kind) => all.find((one) => one.type === 'inbound-rtp' && one.kind === kind);
  const pathId = all.find(({ type }) => type === 'transport')?.selectedCandidatePairId;
  const path = all.find(({ id }) => id === pathId);
  const remote = all.find(({ id }) => id === path?.remoteCandidateId);
  return { audio: inbound('audio'), video: inbound('video'), remote };
}

/** For each connected pair: its `id` and `peer`, and the browser's statistics of the incoming
 * `audio` and `video`, and of the `remote` end of its path. */
export async function pairsOf(page) {
  const pairs = [];
  for (const { id, peer, ufrag } of (await stageOf(page))?.pairs ?? []) {
    const statistics = await page.evaluate(readPair, ufrag);
    if (statistics) pairs.push({ id, peer, ...statistics });
  }
  return pairs;
}

/** Waits until each page receives new audio and video from all the others. */
export async function allTalk(pages) {
  for (const [i, page] of pages.entries()) {
    const first = new Map();
    const flows = (pair) => {
      if (!pair.audio || !pair.video) return false;
      if (!first.has(pair.id)) first.set(pair.id, pair);
      const { audio, video } = first.get(pair.id);
      return (
        pair.audio.totalAudioEnergy > audio.totalAudioEnergy &&
        pair.video.framesDecoded > video.framesDecoded
      );
    };
    const receivesAll = async () => (await pairsOf(page)).filter(flows).length === pages.length - 1;
    await until(`page ${i} receives all the others`, receivesAll, 120_000, 300);
  }
}

/** The node that the page's socket leads to. */
export async function gatewayOf(page, cluster) {
  const origin = await page.evaluate('observed.origin');
  return cluster.nodes.find((node) => node.http === origin);
}

export async function forwarderOf(page, cluster) {
  const { port } = await until('a forwarder', async () => (await stageOf(page)).candidates[0]);
  return cluster.nodes.find((node) => node.ports.rtmps === port);
}
