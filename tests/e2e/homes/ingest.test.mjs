// Encoders at nodes that are no homes of their channel, also while homes die and move.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import * as homes from '../lib/homes.mjs';
import { probe, recording } from '../lib/media.mjs';
import { FPS, stream, studio } from '../lib/recording.mjs';

let cluster;
const encoders = [];
before(async () => {
  const options = { fronts: 2, direct: 'front nodes have no public name' };
  const config = 'media.rung_height = 0\nhomes.lost_ms = 10000';
  cluster = await Cluster.start(config, undefined, 3, options);
});
after(async () => {
  for (const encoder of encoders) encoder.kill();
  await cluster?.stop();
});

/** A channel of which both front nodes are homes. */
async function channelOfFronts(prefix) {
  for (let i = 0; ; i++) {
    const name = `${prefix}${i}`;
    const serving = await homes.homesOf(cluster, name);
    if (cluster.fronts.every((front) => serving.includes(front))) {
      return { name, ...(await studio(cluster, name)) };
    }
  }
}

function publish(node, channel, seconds) {
  encoders.push(stream(node, channel.key, seconds, { rate: 1, size: '48x28' }));
  return encoders.at(-1);
}

const logged = (event, channel) =>
  homes.allLogs(cluster).match(new RegExp(`${event} channel=${channel.name} .*`, 'g')) ?? [];

async function goesOn(channel) {
  const { broadcast } = await channel.live(1);
  const { duration_ms: before } = await until('its length', () => channel.timeline(broadcast));
  await channel.live(before / 1000 + 2);
}

test('an encoder at a node that is no home learns of a successor and of the end', async () => {
  const channel = await channelOfFronts('lake');
  const away = await homes.nonHomeOf(cluster, channel.name);
  const first = publish(away, channel, 90);
  await channel.live(1);
  first.kill('SIGSTOP');
  const second = publish(away, channel, 90);
  await until('the change', () => logged('publish_cut_off', channel).length > 0);
  assert.match(logged('publish_cut_off', channel)[0], /Another encoder took over/);
  await goesOn(channel);
  await cluster.cli('broadcast', 'end', channel.name);
  await second.done;
  assert.match(logged('publish_cut_off', channel)[1], /ended on the server/);
  await publish(away, channel, 2).done;
  assert.match(logged('publish_refused', channel)[0], /An operator has ended/);
});

test('encoders stay connected while one home dies and another is drained', async () => {
  const [drained, killed] = cluster.fronts;
  const channels = [await channelOfFronts('river'), await channelOfFronts('brook')];
  const away = await homes.nonHomeOf(cluster, channels[0].name);
  const running = [publish(away, channels[0], 240), publish(drained, channels[1], 240)];
  await Promise.all(channels.map(goesOn));
  await homes.kill(cluster, killed);
  await Promise.all(channels.map(goesOn));
  await homes.drain(cluster, drained);
  const foldsNothing = async () => {
    const { views } = await cluster.admin('GET', '/internal/views', undefined, drained);
    return views.every(({ topic, offset }) => topic !== 'lifecycle' || !(offset > 0));
  };
  await until('the end of its views', foldsNothing, 60_000, 500);
  await Promise.all(channels.map(goesOn));
  await Promise.all(running.map((encoder) => encoder.stop()));
  for (const channel of channels) {
    const recorded = await recording(away, channel.name);
    const { video } = await probe(away.http + recorded.of('source'));
    const steps = video.times.slice(1).map((time, i) => Math.round((time - video.times[i]) * FPS));
    /* The stream may stop before the B-frames that precede its last picture. */
    assert.deepEqual(new Set(steps.slice(0, -1)), new Set([1]));
    assert.equal(logged('publish_started', channel).length, 1);
    assert.match(logged('publish_ended', channel)[0], /unpublished/);
  }
});
