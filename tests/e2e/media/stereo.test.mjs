// Master playlists have stereo AAC, whatever the encoder sends.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { makeClip, send } from '../lib/inputs.mjs';
import { offers, pitch, probe, recording } from '../lib/media.mjs';
import { SMALL, studio } from '../lib/recording.mjs';
import { releasedProgram, upgradeReaches } from '../lib/released.mjs';
import { watch } from '../recordings/ladder.mjs';

const CONFIG = `${SMALL}media.ladder = 36p\nmedia.encode = on_demand\n`;
const OPUS = '-c:a libopus';
const SURROUND = '-c:a aac -af pan=5.1|FL=c0|FR=c0';

test('stereo', async (t) => {
  const prepare = (one) => (one.program = releasedProgram());
  const site = await Cluster.start(CONFIG, undefined, 1, { srt: true, prepare });
  t.after(() => site.stop());
  const [node] = site.nodes;

  /** Nobody watches it. */
  async function record(name, audio, meanwhile) {
    const channel = await studio(site, name);
    const codecs = `-c:v libx264 -preset veryfast ${audio}`.split(' ');
    const clip = await makeClip(join(site.dir, `${name}.mp4`), codecs);
    const options = `tlpktdrop=0&connect_timeout=30000&streamid=${channel.key}`;
    const encoder = send(clip, `${node.srt}?${options}`);
    await channel.live(6);
    await meanwhile?.();
    encoder.kill('SIGINT');
    return recording(node, name);
  }

  async function assertStereo(vod, ofSource) {
    await watch(node, vod.playlist, ['track0', '36p']);
    const [source, full, small] = await Promise.all(
      ['source', 'track0', '36p'].map((name) => probe(node.http + vod.of(name))),
    );
    const audioOf = ({ audio }) => `${audio.codec_name} ${audio.channels}`;
    assert.deepEqual([source, full, small].map(audioOf), [ofSource, 'aac 2', 'aac 2']);
    assert.deepEqual(full.video.times, source.video.times);
    assert.equal(await pitch(node.http + vod.of('track0')), 440);
  }

  await t.test('a recording of the last release gains it', async () => {
    const vod = await record('before', `${OPUS} -ac 2`);
    await node.kill('SIGTERM');
    node.program = weir;
    node.start();
    await until('the finalization', () => site.cli('cluster', 'finalize'));
    await upgradeReaches(site, 'finalized');
    await assertStereo(vod, 'opus 2');
  });

  for (const [name, audio, ofSource] of [
    ['opus', `${OPUS} -ac 2`, 'opus 2'],
    ['surround', SURROUND, 'aac 6'],
  ]) {
    await t.test(`a broadcast with ${name} has it from the start`, async () => {
      const vod = await record(name, audio, () => offers(node, name, ['track0', '36p']));
      await assertStereo(vod, ofSource);
      assert.match(await (await node.get(vod.of('track0'))).text(), /\/track0\/seg-0\./);
    });
  }
});
