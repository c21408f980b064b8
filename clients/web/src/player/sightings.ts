// Collects what a mode sees between two decisions of the controller.
import type { Arrival, Observation, Transfer } from './control/types';

let timelines = 0;

export const nowSeconds = (): number => performance.now() / 1000;

export class Sightings {
  private arrivals: Arrival[] = [];
  private transfers: Transfer[] = [];
  private hasStopped = false;
  private timeline = ++timelines;

  /** The stream's times can't be compared with the earlier ones. */
  restart(): void {
    this.timeline = ++timelines;
  }

  arrived(end: number, bytes: number): void {
    this.arrivals.push({ at: nowSeconds(), end, bytes, timeline: this.timeline });
  }

  transferred(transfer: Transfer): void {
    this.transfers.push(transfer);
  }

  stopped(): void {
    this.hasStopped = true;
  }

  take(): Pick<Observation, 'arrivals' | 'transfers' | 'hasStopped'> {
    const { hasStopped } = this;
    this.hasStopped = false;
    return { arrivals: this.arrivals.splice(0), transfers: this.transfers.splice(0), hasStopped };
  }
}
