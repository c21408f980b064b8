// From the request to remove a speaker until the talk has ended. Both pages ignore the removal, so
// only the node can end it.
import assert from 'node:assert/strict';
import { sleep } from '../../tests/e2e/lib/cluster.mjs';
import { Figures, type Settings } from './figures.mjs';
import { withRig } from './rig.mjs';
import { Show } from './show.mjs';
import { earOf } from './sound.mjs';

const SETTLE_MS = 2000;
const LISTEN_MS = 4000;

interface Observer {
  observed: { connections: RTCPeerConnection[] };
}

/** Runs in the page. From now on, its connections keep sending, and its audio keeps playing. */
function ignoreRemoval(): void {
  RTCPeerConnection.prototype.close = () => undefined;
  RTCRtpSender.prototype.replaceTrack = () => Promise.resolve();
  MediaStreamTrack.prototype.stop = () => undefined;
  for (const property of ['srcObject', 'muted']) {
    Object.defineProperty(HTMLMediaElement.prototype, property, { set: () => undefined });
  }
}

/** Runs in the page. */
async function readCounters(): Promise<{ lastReceivedMs: number; sent: number }> {
  const connection = (window as unknown as Observer).observed.connections.at(-1);
  const counters = { lastReceivedMs: 0, sent: 0 };
  (await connection?.getStats())?.forEach((one) => {
    if (one.type === 'outbound-rtp') counters.sent += one.packetsSent;
    if (one.type !== 'inbound-rtp') return;
    counters.lastReceivedMs = Math.max(counters.lastReceivedMs, one.lastPacketReceivedTimestamp);
  });
  return counters;
}

export function measureRemoval({ rounds = 5 }: Settings): Promise<void> {
  return withRig({ people: 2 }, async (rig) => {
    const figures = new Figures();
    for (let round = 0; round < rounds; round++) {
      const show = await Show.open(rig, { voice: 'constant', hasNoise: false });
      const speaker = await show.putOnAir(rig.seats[1]);
      const tape = await rig.sound.record();
      await sleep(SETTLE_MS);
      for (const { page } of show.people) await page.evaluate(ignoreRemoval);
      const removedMs = Date.now();
      await show.remove(speaker.id);
      await sleep(LISTEN_MS / 2);
      const { sent } = await speaker.page.evaluate(readCounters);
      await sleep(LISTEN_MS / 2);
      tape.stop();
      assert.ok((await speaker.page.evaluate(readCounters)).sent > sent, 'the page has stopped');
      for (const [name, listener, voice] of [
        ['host', show.host, speaker],
        ['speaker', speaker, show.host],
      ] as const) {
        const { lastReceivedMs } = await listener.page.evaluate(readCounters);
        const heard = tape.spans(earOf(listener.seat.number), voice.seat.hz).at(-1);
        assert.ok(heard, `the ${name} has heard nothing`);
        figures.add(`removal_last_packet_to_${name}`, lastReceivedMs - removedMs, 'ms');
        figures.add(`removal_last_heard_by_${name}`, heard.toMs - removedMs, 'ms');
      }
      await show.close();
    }
    figures.print();
  });
}
