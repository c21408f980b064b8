// A WebRTC call between two pages, with no node between them.
import type { Page } from 'playwright-core';

interface Caller {
  connection: RTCPeerConnection;
}

/** Runs in the page. Without an offer, it makes one. It returns its description. */
async function describe(offer?: RTCSessionDescriptionInit): Promise<RTCSessionDescriptionInit> {
  const stream = await navigator.mediaDevices.getUserMedia({ audio: true, video: true });
  const connection = new RTCPeerConnection({ bundlePolicy: 'max-bundle' });
  const player = document.body.appendChild(document.createElement('video'));
  Object.assign(window, { connection });
  player.autoplay = true;
  connection.ontrack = ({ streams }) => (player.srcObject = streams[0]);
  for (const track of stream.getTracks()) connection.addTrack(track, stream);
  if (offer) await connection.setRemoteDescription(offer);
  const hasCandidate = new Promise((done) => (connection.onicecandidate = done));
  await connection.setLocalDescription();
  await hasCandidate;
  return connection.localDescription?.toJSON() as RTCSessionDescriptionInit;
}

/** Runs in the page. */
function accept(answer: RTCSessionDescriptionInit): Promise<void> {
  return (window as unknown as Caller).connection.setRemoteDescription(answer);
}

export async function callDirectly(one: Page, other: Page): Promise<void> {
  const offer = await one.evaluate(describe, undefined);
  await one.evaluate(accept, await other.evaluate(describe, offer));
  await one.waitForFunction('connection.connectionState === "connected"');
}
