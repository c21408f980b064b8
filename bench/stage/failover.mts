// From kill -9 of a node until two people hear each other again, during a broadcast.
import { readFileSync, writeFileSync } from 'node:fs';
import { sleep } from '../../tests/e2e/lib/cluster.mjs';
import { forwarderOf, gatewayOf } from '../../tests/e2e/stage/observer.mjs';
import { roomOf } from '../../tests/e2e/stage/steps.mjs';
import {
  assertEachPictureOnce,
  numberPictures,
  storesMore,
} from '../../tests/e2e/studio/studio.mjs';
import { chooseCases, Figures, type Settings } from './figures.mjs';
import { type Node, type Rig, type Sources, withRig } from './rig.mjs';
import { Show } from './show.mjs';
import { earOf } from './sound.mjs';
import { lengthOf } from './tones.mjs';

type Role = 'room' | 'forwarder' | 'gateway';
type Roles = Record<Role, Node>;

/** The roles of the node that is killed. */
const VICTIMS: Record<string, Role[]> = {
  all: ['room', 'forwarder', 'gateway'],
  room: ['room'],
  forwarder: ['forwarder'],
  gateway: ['gateway'],
};
const SOURCES: Sources = { voice: 'constant', hasNoise: false };
const TRIES_MAX = 20;
const LISTEN_MS = 9000;
/** A shorter gap in the audio does not count as an interruption. */
const GAP_MS = 200;

async function rolesOf({ cluster }: Rig, { host }: Show): Promise<Roles> {
  return {
    room: await roomOf(cluster),
    forwarder: await forwarderOf(host.page, cluster),
    gateway: await gatewayOf(host.page, cluster),
  };
}

async function findRoom(rig: Rig): Promise<Node> {
  const show = await Show.open(rig, SOURCES);
  const room = await roomOf(rig.cluster);
  await show.close();
  return room;
}

async function restart({ cluster }: Rig, node: Node): Promise<void> {
  await node.kill('SIGTERM');
  node.start();
  await cluster.settled();
}

/** A room prefers its own node as the forwarder, so that node loses its WHIP port. Returns
 * another node. */
async function separateRoles(rig: Rig, room: Node): Promise<Node> {
  const ownPort = new RegExp(`^(cluster.node = ${room.name} .*) whip=\\S+`, 'm');
  writeFileSync(room.config, readFileSync(room.config, 'utf8').replace(ownPort, '$1'));
  await restart(rig, room);
  return rig.cluster.nodes.filter((node) => node !== room)[0];
}

/** The room picks another node at random, so the stage opens until one has just these roles. */
async function openWithVictim(rig: Rig, gateway: Node, wanted: Role[]) {
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const show = await Show.open(rig, SOURCES, gateway);
    const roles = await rolesOf(rig, show);
    const victim = roles[wanted[0]];
    const ofVictim = VICTIMS.all.filter((role) => roles[role] === victim);
    if (String(ofVictim) === String(wanted)) return { show, victim };
    await show.close();
  }
  throw new Error(`no node has only the roles ${wanted.join()}`);
}

/** For both directions: when the last interruption has ended, and how long all of them were. */
async function listenToKill(rig: Rig, victim: Node) {
  const tape = await rig.sound.record();
  await sleep(1000);
  const killedMs = Date.now();
  await victim.kill();
  await sleep(LISTEN_MS);
  tape.stop();
  return rig.seats.map(({ number, hz }) => {
    const heard = tape.spans(earOf(1 - number), hz, GAP_MS);
    const last = heard.at(-1);
    const isBack = last !== undefined && last.toMs > tape.endMs - GAP_MS;
    return {
      resumedMs: isBack ? Math.max(0, last.fromMs - killedMs) : Infinity,
      silentMs: tape.lengthMs - lengthOf(heard),
    };
  });
}

async function killOnce(rig: Rig, name: string, gateway: Node, figures: Figures): Promise<void> {
  const { show, victim } = await openWithVictim(rig, gateway, VICTIMS[name]);
  await show.putOnAir(rig.seats[1]);
  await show.host.page.evaluate(numberPictures);
  await show.startBroadcast();
  await storesMore(gateway, rig.owner.name, 1);
  const directions = await listenToKill(rig, victim);
  const worst = (what: 'resumedMs' | 'silentMs') => Math.max(...directions.map((d) => d[what]));
  figures.add(`failover_${name}_resumed`, worst('resumedMs'), 'ms');
  figures.add(`failover_${name}_silence`, worst('silentMs'), 'ms');
  const diagnostic = (text: string) => console.log(`# ${name}: the recording has ${text}`);
  await assertEachPictureOnce({ diagnostic }, show.host.page, await show.endBroadcast());
  await show.close();
  await restart(rig, victim);
}

export async function measureFailover(settings: Settings): Promise<void> {
  const { rounds = 3 } = settings;
  for (const [name, roles] of chooseCases(VICTIMS, settings)) {
    await withRig({ people: 2, nodes: 3 }, async (rig) => {
      const figures = new Figures();
      const room = await findRoom(rig);
      const gateway = roles.length > 1 ? room : await separateRoles(rig, room);
      for (let round = 0; round < rounds; round++) await killOnce(rig, name, gateway, figures);
      figures.print();
    });
  }
}
