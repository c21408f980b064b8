// Other people's tools read a running site's /api/openapi.json: a linter, and two generators whose
// clients run the same story. The tools and the programs are in generators/.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { copyFileSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { Cluster, top, until } from '../lib/cluster.mjs';
import { H264, makeFile, PICTURE } from '../uploads/upload.mjs';

const SOURCES = join(top, 'tests/e2e/api/generators');
const OFFLINE = { REDOCLY_TELEMETRY: 'off', REDOCLY_SUPPRESS_UPDATE_NOTICE: 'true' };
let cluster, node, project, description, video;

/** Runs a package's program in the project. */
async function tool(program, ...args) {
  const options = { cwd: project, env: { ...process.env, ...OFFLINE }, maxBuffer: 1 << 26 };
  try {
    return (await promisify(execFile)(join('node_modules', program), args, options)).stdout;
  } catch (error) {
    return assert.fail(`${error.message}\n${error.stdout?.slice(0, 5000)}`);
  }
}

before(async () => {
  const options = { plain: 'it has one node', direct: true };
  cluster = await Cluster.start('limits.request_ms_per_address = 0', undefined, 1, options);
  [node] = cluster.nodes;
  description = `${node.http}/api/openapi.json`;
  project = join(cluster.dir, 'project');
  mkdirSync(project);
  symlinkSync(join(SOURCES, 'node_modules'), join(project, 'node_modules'));
  for (const name of readdirSync(SOURCES).filter((one) => one !== 'node_modules')) {
    copyFileSync(join(SOURCES, name), join(project, name));
  }
  video = new Blob([await makeFile(cluster.dir, 'video.mp4', `${PICTURE} -t 2 ${H264}`)]);
});
after(() => cluster?.stop());

async function tokenOf(name) {
  const scopes = ['channel', 'account'];
  return (await cluster.create(`/api/admin/users/${name}/tokens`, { scopes })).token;
}

async function channelWithFollower(channel, follower) {
  await cluster.channel(channel);
  await cluster.user(follower);
  const headers = { Authorization: `Bearer ${await tokenOf(follower)}` };
  await node.fetch(`/api/channels/${channel}/follow`, { method: 'PUT', headers });
  await until('the follower', async () => {
    return (await cluster.admin('GET', `/api/channels/${channel}/followers`)).followers.length > 0;
  });
}

async function compileAndRun(program, channel) {
  const config = { extends: './tsconfig.json', files: [`${program}.ts`] };
  writeFileSync(join(project, `${program}.json`), JSON.stringify(config));
  await tool('typescript-7/bin/tsc', '--project', `${program}.json`);
  const { run } = await import(pathToFileURL(join(project, 'out', `${program}.js`)));

  const follower = `${channel}_fan`;
  await channelWithFollower(channel, follower);
  const token = await tokenOf(channel);
  const seen = await run({ url: node.http, channel, token, secret: cluster.secret, video });
  const { id } = seen.upload;
  const location = `/api/channels/${channel}/uploads/${id}`;
  assert.deepEqual(seen, {
    me: channel,
    followers: [follower],
    liveChannels: [],
    upload: { location, id, offset: String(video.size), state: 'done' },
    drafts: { withToken: ['A draft'], without: [] },
    error: { status: 400, code: 'malformed', field: 'title' },
    hasUser: true,
    wrongSecret: 'unauthorized',
  });
}

test('a program with openapi-typescript and openapi-fetch compiles and works', async () => {
  await tool('.bin/openapi-typescript', description, '--output', 'generated/schema.d.ts');
  await compileAndRun('with_openapi_fetch', 'alice');
});

test('a program with @hey-api/openapi-ts compiles and works', async () => {
  await tool('.bin/openapi-ts', '--input', description, '--output', 'generated/hey');
  await compileAndRun('with_hey_api', 'carol');
});

test('Redocly reports no error, and warns only of unused schemas', async (t) => {
  const report = await tool('.bin/redocly', 'lint', description, '--format=json');
  const { totals, problems } = JSON.parse(report);
  t.diagnostic(JSON.stringify(totals));
  assert.equal(totals.errors, 0);
  assert.equal(problems.length, totals.warnings);
  // Some schemas are only merged into others. Programs may use their names, so they stay.
  const others = problems.filter(
    ({ ruleId, location }) =>
      ruleId !== 'no-unused-components' || !location[0].pointer.includes('/schemas/'),
  );
  assert.deepEqual(
    others.map(({ message, location }) => `${location[0].pointer}: ${message}`),
    [],
  );
});
