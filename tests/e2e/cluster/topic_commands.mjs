// The cases of `weir topic`, for commands.test.mjs.
import assert from 'node:assert/strict';
import { bootstrap, startKafka } from '../lib/kafka.mjs';
import { LOG_ONLY } from '../kafka/created_topics.mjs';

const PATIENT = ['--timeout', '120000'];

export function addTopicCases(command, cli) {
  command('topic create', async (run) => {
    const output = await run('orders', '--set', 'retention.ms=60000', ...PATIENT);
    assert.equal(output, 'orders is created: partitions=1 replicas=3 retention.ms=60000\n');
  });

  command('topic configure', async (run) => {
    const changes = ['--partitions', '2', '--reset', 'retention.ms', '--set', 'segment.ms=9000'];
    const output = await run('orders', ...changes, ...PATIENT);
    assert.equal(output, 'orders is configured: partitions=2 replicas=3 segment.ms=9000\n');
  });

  command('topic list', async (run) => {
    const output = await run();
    assert.match(output, /^orders +2 +created +segment.ms=9000$/m);
    assert.match(output, /^notes +1 +configuration\b/m);
    assert.match(output, /^chat +\d+ +weir\b/m);
  });

  command('topic describe', async (run) => {
    const output = await run('orders');
    assert.match(output, /^1 +\S+ +\S+ \S+ \S+$/m);
    assert.match(output, /^segment.ms +9000\n[^]*^retention.ms +604800000 \(default\)$/m);
  });

  command('topic defaults', async (run) => {
    const output = await run('--set', 'log.retention.hours=1', ...PATIENT);
    assert.equal(output, 'the defaults are: retention.ms=3600000\n');
    assert.equal(await run('--reset', 'retention.ms', ...PATIENT), 'the defaults are: built in\n');
  });

  command('topic compare', async (run, t) => {
    const old = await startKafka(LOG_ONLY, { nodes: 1 });
    t.after(() => old.stop());
    await old.cli('topic', 'create', 'orders', '--partitions', '2', ...PATIENT);
    assert.match(await run(bootstrap(old), ...PATIENT), /^topics=1 differences=0 unknown=0$/m);
  });

  command('topic delete', async (run) => {
    assert.match(await run('orders', ...PATIENT, { input: 'yes\n' }), /^orders is deleted/);
    assert.doesNotMatch(await cli('topic', 'list'), /^orders /m);
  });
}
