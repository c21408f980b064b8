// Seeded sequences of texts, events, collections, guest links and audiences, each in its own
// channel. Each text is a unique marker. After each step, every kind of reader looks for all
// markers in all GET routes, pages, searches, calendars, mails and webhooks, and a small model says
// who may find which. The site is then restored to an earlier time, and searched again.
// A search must not even count a hidden text, and must lead to each readable chapter and cue.
// WEIR_SEEDS=7,8 chooses other sequences, and WEIR_ROUNDS makes them longer.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { Mailbox } from '../lib/people.mjs';
import { SMALL } from '../lib/recording.mjs';
import { Backup } from '../lib/restore.mjs';
import { closeWhipLibrary } from '../lib/whip/senders.mjs';
import { Receiver } from '../site/receiver.mjs';
import { TextChannel } from './model/texts/channel.mjs';
import { Routes } from './model/texts/routes.mjs';
import { TextSteps } from './model/texts/steps.mjs';

const SEEDS = (process.env.WEIR_SEEDS ?? '1,2,3').split(',');
const ROUNDS = Number(process.env.WEIR_ROUNDS ?? 1);
const site = {};
const sequences = [];
let backup, timeMs, restored;

/** A sequence goes on after a fault, so that its report has all kinds of them. */
function inEachSequence(title, work) {
  describe(title, { concurrency: true }, () => {
    for (const [i, seed] of SEEDS.entries()) {
      it(`in sequence ${seed}`, async (t) => {
        const { channel } = sequences[i];
        await sequences[i].withHistory(async () => {
          const known = channel.faults.size;
          await work(sequences[i]);
          const faults = [...channel.faults].slice(known).map((parts) => parts.join(' '));
          assert.ok(faults.length === 0, faults.join('\n'));
        });
        const requests = channel.readers.reduce((sum, reader) => sum + reader.requests, 0);
        t.diagnostic(`${channel.meanings.size} markers and ${requests} requests so far`);
      });
    }
  });
}

describe('who reads which text', () => {
  before(async () => {
    const [mailPort] = await freePorts(1);
    site.mailbox = await Mailbox.open(mailPort);
    site.receiver = await Receiver.open();
    const options = `${SMALL}media.ladder = none
media.segment_ms = 500
mail.server = smtp://127.0.0.1:${mailPort}
mail.from = weir@example.org
webhooks.hosts = ${site.receiver.host}`;
    site.cluster = await Cluster.start(options, undefined, 1);
    site.routes = new Routes(await site.cluster.nodes[0].json('/api/openapi.json'));
    for (const seed of SEEDS) {
      sequences.push(new TextSteps(await TextChannel.open(site, `seed${seed}`), seed));
    }
  });

  after(async () => {
    await restored?.stop();
    await site.cluster?.stop();
    await site.mailbox?.close();
    site.receiver?.close();
    closeWhipLibrary();
  });

  inEachSequence('Weir agrees with the model', (steps) => steps.runUntilBackup(ROUNDS));

  it('a backup has this state', async () => {
    backup = await Backup.make(site.cluster, site.cluster.dir);
    await backup.pass();
    timeMs = Date.now();
    await until('a later time', () => Date.now() > timeMs);
  });

  inEachSequence('and after removals and wider audiences', (steps) => steps.runAfterBackup());

  it('the site is restored to that state', async () => {
    await backup.pass();
    restored = await backup.restore({ nodes: 1, args: ['--time', String(timeMs)] });
  });

  inEachSequence('the restore shows nothing new', ({ channel }) =>
    channel.compareRestored(restored.nodes[0]),
  );

  it('markers were found in mails, in each kind of webhook, and in personal calendars', () => {
    const inboxes = sequences.flatMap(({ channel }) => channel.inboxes);
    const namesOf = (some) => [...new Set(some.map(({ name }) => name))].sort();
    assert.deepEqual(namesOf(inboxes.filter((one) => one.hasHadMarker)), namesOf(inboxes));
    assert.ok(sequences.some(({ channel }) => channel.readers.some(({ feeds }) => feeds.size > 0)));
  });
});
