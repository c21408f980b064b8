// One opening of a stage, with its people's pages.
import type { Page } from 'playwright-core';
import { until } from '../../tests/e2e/lib/cluster.mjs';
import { allTalk, pairsOf } from '../../tests/e2e/stage/observer.mjs';
import { linkAt } from '../../tests/e2e/stage/people.mjs';
import * as steps from '../../tests/e2e/stage/steps.mjs';
import { endBroadcast } from '../../tests/e2e/studio/studio.mjs';
import type { Node, Rig, Seat, Sources } from './rig.mjs';

export interface Participant {
  id: number;
  seat: Seat;
  page: Page;
}

export class Show {
  readonly people: Participant[];
  /** It runs before the pages are closed. */
  onClose?: () => Promise<void>;

  private constructor(
    private readonly rig: Rig,
    private readonly sources: Sources,
    private readonly gateway: Node,
    readonly host: Participant,
  ) {
    this.people = [host];
  }

  /** The host has the first seat. All pages are loaded from `gateway`. */
  static async open(rig: Rig, sources: Sources, gateway = rig.cluster.nodes[0]): Promise<Show> {
    const [seat] = rig.seats;
    const page = await seat.newPage(sources);
    await steps.beginHosting(page, gateway, rig.owner);
    return new Show(rig, sources, gateway, { id: 0, seat, page });
  }

  /** With a speaker on air for each other seat of the rig. */
  static async openFull(rig: Rig, sources: Sources, gateway?: Node): Promise<Show> {
    const show = await Show.open(rig, sources, gateway);
    for (const seat of rig.seats.slice(1)) await show.putOnAir(seat);
    return show;
  }

  newLink(): Promise<string> {
    return steps.newLink(this.rig.owner, this.gateway);
  }

  async knock(seat: Seat): Promise<Participant> {
    const page = await seat.newPage(this.sources);
    const id = await steps.knock(page, await this.newLink(), `Speaker ${seat.number}`);
    const speaker = { id, seat, page };
    this.people.push(speaker);
    return speaker;
  }

  /** It resolves when all the people receive each other. */
  async putOnAir(seat: Seat): Promise<Participant> {
    const speaker = await this.knock(seat);
    await this.setState(speaker.id, 'backstage');
    await this.setState(speaker.id, 'on_air');
    await allTalk(this.people.map(({ page }) => page));
    return speaker;
  }

  /** Opens the pages for OBS on the host's machine. They end with the browser. */
  async openSources(): Promise<void> {
    const { sources } = await steps.askStage(this.rig.owner, 'GET', '/sources');
    for (const { url } of sources) {
      const page = await this.host.seat.newPage(this.sources);
      await page.goto(linkAt(this.gateway, url));
      await until('a source', async () => (await pairsOf(page)).length > 0);
    }
  }

  setState(id: number, state: 'backstage' | 'on_air'): Promise<unknown> {
    return steps.setState(this.rig.owner, id, state);
  }

  remove(id: number): Promise<unknown> {
    return steps.askStage(this.rig.owner, 'DELETE', `/speakers/${id}`);
  }

  startBroadcast(): Promise<void> {
    return steps.startBroadcast(this.host.page);
  }

  /** Returns the URL of the recording. */
  endBroadcast(): Promise<string> {
    const running = this.rig.cluster.nodes.find((node) => !node.ended);
    return endBroadcast(this.host.page, running, this.rig.owner.name);
  }

  async close(): Promise<void> {
    await this.onClose?.();
    for (const { page } of this.people) await page.context().close();
    await steps.askStage(this.rig.owner, 'PATCH', '', { open: false });
  }
}
