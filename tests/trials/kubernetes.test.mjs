// deploy/kubernetes with a real API server and its StatefulSet controller. There is no kubelet:
// Podman runs the pods that the controller creates. See deployments.sh.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { chownSync, cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { Child } from '../e2e/lib/child.mjs';
import { top, until } from '../e2e/lib/cluster.mjs';
import { encode, getJson, LINK, plays, setUp } from '../e2e/lib/container_site.mjs';
import { Podman } from '../e2e/lib/podman.mjs';

const run = promisify(execFile);
const eventually = (what, ask) => until(what, ask, 400_000, 2000);
const servers = [];
let podman, pods, secret, settings;

const file = (name) => join(podman.dir, name);

function kubectl(...args) {
  const options = [`--kubeconfig=${file('kubeconfig')}`, `--cache-dir=${file('cache')}`];
  return run('kubectl', [...options, '--namespace=site', ...args], { maxBuffer: 1 << 26 });
}

async function list(kind) {
  return JSON.parse((await kubectl('get', kind, '--output=json')).stdout).items;
}

function writeCredentials() {
  const token = randomUUID();
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const cluster = {
    server: 'https://127.0.0.1:6443',
    'certificate-authority': file('api/apiserver.crt'),
  };
  const kubeconfig = {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name: 'test', cluster }],
    users: [{ name: 'test', user: { token } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
    'current-context': 'test',
  };
  writeFileSync(file('kubeconfig'), JSON.stringify(kubeconfig));
  writeFileSync(file('tokens'), `${token},admin,1,system:masters\n`);
  writeFileSync(file('accounts.key'), privateKey.export({ type: 'pkcs1', format: 'pem' }));
}

async function startControlPlane() {
  writeCredentials();
  servers.push(new Child('etcd', ['--data-dir', file('etcd')]));
  const api = new Child('kube-apiserver', [
    '--etcd-servers=http://127.0.0.1:2379',
    '--bind-address=127.0.0.1',
    '--advertise-address=127.0.0.1',
    '--endpoint-reconciler-type=none',
    '--service-cluster-ip-range=10.96.0.0/24',
    '--service-account-issuer=https://127.0.0.1:6443',
    `--service-account-key-file=${file('accounts.key')}`,
    `--service-account-signing-key-file=${file('accounts.key')}`,
    `--token-auth-file=${file('tokens')}`,
    `--cert-dir=${file('api')}`,
  ]);
  servers.push(api);
  await eventually('the API server', () => kubectl('create', 'namespace', 'site')).catch((e) => {
    throw new Error(`${e.message}\n${api.err.slice(-2000)}`);
  });
  const controllers = new Child('kube-controller-manager', [
    `--kubeconfig=${file('kubeconfig')}`,
    '--controllers=statefulset,serviceaccount,disruption',
    '--leader-elect=false',
    '--secure-port=0',
  ]);
  servers.push(controllers);
}

before(async () => {
  podman = await Podman.open();
  await startControlPlane();
});
after(async () => {
  servers.forEach((server) => server.kill());
  await podman?.close();
});

function environmentOf(pod) {
  const [container] = pod.spec.containers;
  assert.equal(container.envFrom[0].configMapRef.name, settings.metadata.name);
  const all = { ...settings.data };
  for (const { name, value, valueFrom } of container.env) {
    if (valueFrom) {
      assert.equal(valueFrom.fieldRef.fieldPath, 'metadata.name');
      all[name] = pod.metadata.name;
    } else {
      all[name] = value.replace(/\$\((\w+)\)/g, (_, other) => all[other]);
    }
  }
  return Object.entries(all).map(([name, value]) => `--env=${name}=${value}`);
}

/** As a kubelet makes them: they belong to root and to the pod's fsGroup. */
async function volumesOf(pod) {
  const { fsGroup } = pod.spec.securityContext;
  const options = [];
  for (const { name, mountPath, readOnly } of pod.spec.containers[0].volumeMounts) {
    const volume = pod.spec.volumes.find((one) => one.name === name);
    const folder = file(`${pod.metadata.name}-${name}`);
    await run('install', ['-d', '-m', '2775', '-g', String(fsGroup), folder]);
    for (const [key, value] of Object.entries(volume.secret ? secret.data : {})) {
      assert.equal(volume.secret.secretName, secret.metadata.name);
      writeFileSync(join(folder, key), value, {
        encoding: 'base64',
        mode: volume.secret.defaultMode,
      });
      chownSync(join(folder, key), 0, fsGroup);
    }
    options.push(`--volume=${folder}:${mountPath}:${readOnly ? 'ro' : 'rw'}`);
  }
  return options;
}

async function startPod(pod) {
  const { hostname, subdomain, securityContext, containers } = pod.spec;
  const { readOnlyRootFilesystem, allowPrivilegeEscalation, capabilities } =
    containers[0].securityContext;
  await podman.command(
    'run',
    '--detach',
    `--name=${hostname}`,
    `--hostname=${hostname}`,
    '--network=pods',
    `--network-alias=${hostname}.${subdomain}`,
    `--user=${securityContext.runAsUser}:${securityContext.runAsGroup}`,
    `--read-only=${readOnlyRootFilesystem}`,
    '--read-only-tmpfs=false',
    `--cap-drop=${capabilities.drop.join(',')}`,
    ...(allowPrivilegeEscalation ? [] : ['--security-opt=no-new-privileges']),
    ...environmentOf(pod),
    ...(await volumesOf(pod)),
    containers[0].image,
  );
  pod.address = (await podman.inspect(hostname)).NetworkSettings.Networks.pods.IPAddress;
}

const portOf = (pod, name) =>
  pod.spec.containers[0].ports.find((p) => p.name === name).containerPort;
const siteOf = (pod) => `http://${pod.address}:${portOf(pod, 'http')}`;

async function passes(pod, probe) {
  const { path, port } = pod.spec.containers[0][probe].httpGet;
  return (await fetch(`http://${pod.address}:${portOf(pod, port)}${path}`)).ok;
}

const allReady = () =>
  Promise.all(
    pods.map((pod) => eventually(pod.metadata.name, () => passes(pod, 'readinessProbe'))),
  );

test('a restricted namespace accepts the files, and gets all pods at once', async () => {
  const folder = file('kubernetes');
  cpSync(join(top, 'deploy/kubernetes'), folder, {
    recursive: true,
    filter: (path) => !path.endsWith('/private'),
  });
  const own = podman.folder('kubernetes/private', 1000);
  const options = ['--user=1000', `--env-file=${folder}/weir.env`, `--volume=${own}:/var/lib/weir`];
  await podman.command('run', '--rm', ...options, 'weir', 'secrets', 'secrets');

  const policies = ['enforce', 'warn'].map(
    (mode) => `pod-security.kubernetes.io/${mode}=restricted`,
  );
  await kubectl('label', 'namespace', 'site', ...policies);
  await kubectl('apply', '--validate=strict', '--warnings-as-errors', '--kustomize', folder);
  await eventually('three pods', async () => (pods = await list('pods')).length === 3);
  const isCounted = async () => (await list('pdb'))[0].status.desiredHealthy === 2;
  await eventually('the disruption budget', isCounted);

  const services = await list('services');
  const headless = services.find((service) => service.metadata.name === pods[0].spec.subdomain);
  assert.equal(headless.spec.clusterIP, 'None');
  assert.ok(headless.spec.publishNotReadyAddresses);
  for (const { spec } of services) {
    assert.deepEqual({ ...pods[0].metadata.labels, ...spec.selector }, pods[0].metadata.labels);
  }
  [secret] = await list('secrets');
  [settings] = await list('configmaps');
});

test('the first pod is alive but not ready, until the others have names', async () => {
  await podman.command('network', 'create', 'pods');
  await startPod(pods[0]);
  await eventually('the start', () => passes(pods[0], 'startupProbe'));
  assert.ok(await passes(pods[0], 'livenessProbe'));
  assert.ok(!(await passes(pods[0], 'readinessProbe')));
  await startPod(pods[1]);
  await startPod(pods[2]);
  await allReady();
});

test('a stream continues while a pod is replaced by one with another address', async () => {
  const [, link] = await podman.logged('weir-0', LINK);
  const { stream_key: key } = await setUp(siteOf(pods[1]), link, 'alice');
  const { servers: shown } = await getJson(`${siteOf(pods[2])}/api/site`);
  assert.deepEqual(shown, [`rtmp://${settings.data.WEIR_SITE_RTMP}/live`]);
  const stream = encode(`rtmp://${pods[1].address}:${portOf(pods[1], 'rtmp')}/live/${key}`);
  await plays(siteOf(pods[2]), 'alice');

  const former = pods[0].address;
  await podman.command('stop', '--time=120', 'weir-0');
  assert.equal((await podman.inspect('weir-0')).State.ExitCode, 0);
  await podman.command('rm', 'weir-0');
  await startPod(pods[0]);
  assert.notEqual(pods[0].address, former);
  await allReady();
  await plays(siteOf(pods[0]), 'alice');
  await stream.stop();
  await podman.command('exec', 'weir-0', 'weir', 'cluster', 'balance', '--wait');
});
