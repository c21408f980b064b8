// The upgrade shows no stored video to more people. 0.4 opens each format's data first,
// and every known log-in and ticket tries every known URL. Format 1 has only public video.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { appendFileSync } from 'node:fs';
import { Agent, request } from 'node:http';
import { test } from 'node:test';
import { until, weir } from '../lib/cluster.mjs';
import { format4Program, upgradeReaches } from '../lib/released.mjs';
import { ReleasedData } from '../lib/released_data.mjs';

const NODES = { 2: 3, 3: 4, 4: 3 }; // by format
const agent = new Agent({ keepAlive: true });
const matches = (text, pattern) => [...new Set(text.match(pattern))];

/** A visitor, one token of each user, and all tickets. */
function viewersOf({ secrets, facts }) {
  const tickets = matches(JSON.stringify([secrets, facts]), /(?<=["~=])AQ[\w-]{60,}/g);
  return [
    { name: 'a visitor' },
    ...Object.entries(secrets.tokens).map(([name, token]) => ({ name, token })),
    ...tickets.map((ticket) => ({ name: ticket, ticket })),
  ];
}

/** The media that the facts name, also removed media, and all recordings and clips. */
async function pathsOf({ secrets, facts }, cluster) {
  const texts = [facts, secrets];
  for (const { name, owner } of (await cluster.admin('GET', '/api/admin/channels')).channels) {
    const headers = { authorization: `Bearer ${secrets.tokens[owner]}` };
    for (const list of ['broadcasts', 'clips']) {
      const path = `/api/channels/${name}/${list}?personal=1`;
      texts.push(await (await cluster.nodes[0].fetch(path, { headers })).json());
    }
  }
  const text = JSON.stringify(texts).replace(/\/hls\/~[\w-]+/g, '/hls');
  return matches(text, /\/hls\/\w+\/[\w/]*[\da-f]{16}[\w/-]*\.\w+/g);
}

function statusOf(node, path, { token, ticket }) {
  const url = node.inner + (ticket ? path.replace('/hls/', `/hls/~${ticket}/`) : path);
  const headers = token ? { authorization: `Bearer ${token}` } : {};
  return until(url, async () => {
    const [response] = await once(request(url, { agent, headers }).end(), 'response');
    await once(response.resume(), 'end');
    return ![429, 503].includes(response.statusCode) && response.statusCode;
  });
}

async function admissions({ nodes: [node] }, paths, viewers) {
  const admitted = new Set();
  for (const path of paths) {
    for (const viewer of viewers) {
      if ((await statusOf(node, path, viewer)) === 200) admitted.add(`${viewer.name}: ${path}`);
    }
  }
  return admitted;
}

for (const format of [2, 3, 4]) {
  test(`format ${format}: nobody gains video, before or after the finalization`, async (t) => {
    const data = new ReleasedData(format);
    const cluster = await data.start('.', NODES[format], (node) => {
      node.program = format4Program();
      if (!data.config.includes('limits.request_ms_per_address')) {
        appendFileSync(node.config, 'limits.request_ms_per_address = 0\n');
      }
    });
    t.after(() => cluster.stop().finally(() => data.remove()));
    const [paths, viewers] = [await pathsOf(data, cluster), viewersOf(data)];
    const before = await admissions(cluster, paths, viewers);
    assert.ok(before.size > 0 && before.size < paths.length * viewers.length);
    t.diagnostic(`${paths.length} URLs, ${viewers.length} viewers, ${before.size} admissions`);

    const compare = async () => {
      const now = await admissions(cluster, paths, viewers);
      const gained = [...now].filter((one) => !before.has(one));
      const lost = [...before].filter((one) => !now.has(one));
      assert.deepEqual({ gained, lost }, { gained: [], lost: [] });
    };
    await Promise.all(cluster.nodes.map((node) => node.kill('SIGTERM')));
    for (const node of cluster.nodes) Object.assign(node, { program: weir }).start();
    await upgradeReaches(cluster, 'pending');
    await compare();
    await cluster.cli('cluster', 'finalize');
    await upgradeReaches(cluster, 'finalized');
    await compare();
  });
}
