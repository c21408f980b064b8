// One room of the page. weir-client keeps the connection, the place in the room and the outbox.
// This adds what only the page has: its cookie and pass, the route to a relay, and the window.
import { Connection } from 'weir-client/chat/connection';
import { Membership, type MembershipEvents, type Start } from 'weir-client/chat/membership';
import type { Command, Entry } from 'weir-client/chat/outbox';
import type { Outcome } from 'weir-client/chat/questions';
import * as delivery from '../net/delivery';
import * as nodes from '../net/nodes';
import { cookieUser, ownChannels, pass, passFor, replacements } from '../net/pass';
import { ticketOf } from '../net/tickets';
import { askAtOwnAddress } from './own_address';
import { RoomServers } from './servers';

const HISTORY = 50;

export class ChatClient {
  private readonly servers: RoomServers;
  private readonly connection: Connection;
  private readonly membership: Membership;
  private readonly stops: (() => void)[];

  constructor(
    private readonly room: string,
    token: string | null,
    events: Partial<MembershipEvents>,
    start: Start = { history: HISTORY },
  ) {
    const move = () => this.move();
    this.servers = new RoomServers(room, { mayUseRelay: () => this.mayUseRelay(), move });
    this.connection = new Connection(this.servers, token ?? undefined);
    this.membership = new Membership(this.connection, room, { sample: true, ...start }, events);
    window.addEventListener('online', this.onWake);
    document.addEventListener('visibilitychange', this.onWake);
    window.addEventListener('beforeunload', this.onUnload);
    this.stops = [
      replacements.subscribe(() => this.connection.drop(false)),
      pass.subscribe(() => this.usePass()),
      delivery.follow(room, move),
    ];
    const steering = delivery.steering(room);
    if (steering) void steering.then(() => this.connection.open());
    else this.connection.open();
  }

  /** Leaves the room, as soon as what was typed or decided has been sent. */
  close(): void {
    this.membership.events = {};
    void this.membership.leave().then(() => this.end());
  }

  /** Logs in with another token, or out with null: a new connection, the same place in the room. */
  login(token: string | null): void {
    const { outbox, events } = this.membership;
    this.connection.logIn(token ?? undefined);
    outbox.refuseAll({ code: 'logged_out', message: 'Not sent: you logged out.' });
    if (token === null) events.user?.(undefined, '');
  }

  /** Sends a message, or acts as a moderator: now, or as soon as there is a connection. */
  do(command: Command): Entry {
    return this.membership.outbox.add(command);
  }

  /** Takes a command back. False: it is on its way already. */
  cancel(entry: Entry): boolean {
    return this.membership.outbox.cancel(entry);
  }

  /** A request. It is repeated only if it needs the cookie, and the page's own address answers. */
  async ask<T = object>(command: object): Promise<Outcome<T>> {
    const outcome = await this.membership.ask<T>(command);
    if (outcome.ok || outcome.code !== 'cookie_required' || !(await nodes.answers(location.origin)))
      return outcome;
    return askAtOwnAddress<T>({ ...command, room: this.room, ticket: ticketOf(this.room) });
  }

  private end(): void {
    this.membership.end();
    window.removeEventListener('online', this.onWake);
    document.removeEventListener('visibilitychange', this.onWake);
    window.removeEventListener('beforeunload', this.onUnload);
    this.stops.splice(0).forEach((stop) => stop());
  }

  /** The browser asks before it closes a page that has unsent messages or actions. */
  private readonly onUnload = (e: BeforeUnloadEvent) => {
    if (this.membership.outbox.size === 0) return;
    e.preventDefault();
    e.returnValue = true; // for browsers that do not know preventDefault here
  };

  /** The network is back, or somebody looks at the page again. Timers may have been held up. */
  private readonly onWake = (e: Event) => {
    if (e.type !== 'visibilitychange' || !document.hidden) this.connection.wake();
  };

  /** The pass may arrive after the page has moved to another node. */
  private usePass(): void {
    const { connection } = this;
    const { isRouted } = this.servers;
    const lacksPass =
      connection.isOpen && !connection.hasCredential && passFor(connection.from) !== undefined;
    const mustLeaveRelay = isRouted && nodes.hasRelays.peek() && !this.mayUseRelay();
    if (lacksPass || mustLeaveRelay) connection.drop(false);
    else if (!isRouted) this.move();
  }

  /** A relay gets no cookie, so a user stays at the node until there is a pass for relays. */
  private mayUseRelay(): boolean {
    if (this.connection.token !== undefined) return true;
    if (ownChannels.peek().includes(this.room)) return false;
    return pass.peek()?.suitsRelays ?? cookieUser() === undefined;
  }

  private move(): void {
    const { connection } = this;
    if (!connection.hasSocket || !nodes.hasRelays.peek() || !this.mayUseRelay()) return;
    if (connection.destination(delivery.origin(this.room)) === connection.from)
      this.servers.isRouted = true;
    else connection.drop(false);
  }
}
