// Uploads with the client library, in Node and in a page of another origin.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { launch } from '../lib/browser.mjs';
import { Cluster, freePorts } from '../lib/cluster.mjs';
import { SMALL } from '../lib/recording.mjs';
import { H264, makeFile, MIB, padded, PICTURE, uploader } from '../uploads/upload.mjs';

const BYTES = 10 * MIB;
const FIRST_PIECE = 8 * MIB;

let cluster, Site, mara, short, long;
before(async () => {
  cluster = await Cluster.start(`${SMALL}media.ladder = none`, undefined, 3, {
    defaultDeadlines: 'requests must not wait long for a frozen node',
  });
  const module = await (await cluster.nodes[0].get('/sdk/weir.js')).text();
  ({ Site } = await import(`data:text/javascript,${encodeURIComponent(module)}`));
  mara = await uploader(cluster, 'mara');
  short = await makeFile(cluster.dir, 'a.mp4', `${PICTURE} -t 2 ${H264}`);
  long = padded(short, BYTES);
});
after(() => cluster?.stop());

function siteAt(t, node, token = mara.owner.token) {
  const site = new Site({ url: node.http, token });
  t.after(() => site.close());
  return site;
}

/** Starts an upload, and calls `stop` after its first piece. Resolves with its id. */
async function stoppedUpload(site, file, stop, error, options) {
  let begun;
  const onProgress = ({ id, sent }) => {
    begun = id;
    if (sent > 0) stop();
  };
  await assert.rejects(site.upload('mara', file, { ...options, onProgress }), error);
  return begun;
}

test('two Blobs of one size become two recordings', async (t) => {
  const site = siteAt(t, cluster.nodes[0]);
  const begun = await stoppedUpload(site, new Blob([long]), () => site.close(), /close/);
  const id = await siteAt(t, cluster.nodes[0]).upload('mara', new Blob([long]), { title: '夜' });
  assert.notEqual(id, begun);
  assert.equal((await mara.published(id)).title, '夜');
});

test('another client continues a File by its name, and a Blob by its id', async (t) => {
  const file = Object.assign(new Blob([long]), { name: 'Concert.mp4', lastModified: 1 });
  for (const blob of [file, new Blob([long])]) {
    const first = siteAt(t, cluster.nodes[0]);
    const id = await stoppedUpload(first, blob, () => first.close(), { code: 'client_closed' });
    const second = siteAt(t, cluster.nodes[1]);
    await assert.rejects(second.upload('mara', new Blob([short]), { id }), { code: 'other_file' });
    const steps = [];
    const options = { id: blob === file ? undefined : id, onProgress: (p) => steps.push(p.sent) };
    assert.equal(await second.upload('mara', blob, options), id);
    assert.deepEqual(steps, [FIRST_PIECE, BYTES]);
    assert.equal((await mara.ended(id)).state, 'done');
  }
});

test('a cancelled upload is erased', async (t) => {
  const site = siteAt(t, cluster.nodes[0]);
  const cancel = new AbortController();
  const id = await stoppedUpload(site, new Blob([long]), () => cancel.abort(), /AbortError/, {
    signal: cancel.signal,
  });
  assert.equal((await mara.request('GET', id)).status, 404);
});

test('what no further attempt can mend is an error', async (t) => {
  const [node] = cluster.nodes;
  const site = siteAt(t, node);
  await assert.rejects(site.upload('mara', 'a.mp4'), /needs a Blob/);
  await assert.rejects(site.upload('mara', new Blob([])), { code: 'empty', status: 400 });
  await assert.rejects(site.upload('mara', new Blob(['text'.repeat(MIB)])), { status: 415 });
  const stranger = siteAt(t, node, (await cluster.user('otto')).token);
  await assert.rejects(stranger.upload('mara', new Blob([short])), { status: 403 });
  const nowhere = siteAt(t, { http: `http://127.0.0.1:${await freePorts(1)}` });
  await assert.rejects(nowhere.upload('mara', new Blob([short])), { code: 'no_answer' });
});

test('a local page uploads the file that its user has chosen', async (t) => {
  const path = join(cluster.dir, 'upload.html');
  writeFileSync(path, '<input type="file">');
  const browser = await launch();
  t.after(() => browser.close());
  const page = await browser.newPage();
  await page.goto(pathToFileURL(path).href);
  await page.setInputFiles('input', { name: 'Talk.mp4', mimeType: 'video/mp4', buffer: short });
  const { id, sent } = await page.evaluate(
    async (options) => {
      const { Site } = await import(`${options.url}/sdk/weir.js`);
      const [file] = document.querySelector('input').files;
      const sent = [];
      const onProgress = (progress) => sent.push(progress.sent);
      return { id: await new Site(options).upload('mara', file, { onProgress }), sent };
    },
    { url: cluster.nodes[0].http, token: mara.owner.token },
  );
  assert.deepEqual([sent[0], sent.at(-1)], [0, short.length]);
  assert.equal((await mara.published(id)).title, 'Talk');
});

for (const signal of ['SIGSTOP', 'SIGKILL']) {
  test(`an upload continues at another node after ${signal}`, async (t) => {
    const victim = cluster.nodes[2];
    t.after(() => victim.process.kill('SIGCONT'));
    const site = siteAt(t, victim);
    const steps = [];
    const id = await site.upload('mara', new Blob([long]), {
      onProgress(step) {
        steps.push(step);
        if (step.sent > 0) victim.process.kill(signal);
      },
    });
    assert.notEqual(site.node, victim.http);
    const resumed = steps.slice(steps.findIndex(({ state }) => state === 'interrupted'));
    assert.equal(resumed[0].state, 'interrupted');
    assert.ok(resumed.every(({ sent }) => sent >= FIRST_PIECE));
    assert.equal((await mara.ended(id)).state, 'done');
  });
}
