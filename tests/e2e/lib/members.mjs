// Signed-up people with a browser's cookie, who can also chat and pay with the test provider.
import { randomUUID } from 'node:crypto';
import { Chat } from './chat.mjs';
import { Person } from './people.mjs';
import { knownEverywhere } from './room.mjs';

export const PASSWORD = 'nine yellow ferries';
export const OPEN_SITE = `accounts.signup = open
chat.rate_ms = 0
media.ladder = none
payments.provider = test
payments.prices = eur 499 999 2499`;

export class Member extends Person {
  static async join(cluster, name, more = {}) {
    const member = Object.assign(new Member(cluster), { name });
    await member.must('POST', '/api/signup', { name, password: PASSWORD, ...more });
    member.token = member.cookie.split('=')[1];
    return member;
  }

  static async streamer(cluster, name) {
    const member = await Member.join(cluster, name);
    await member.must('POST', '/api/channels', {});
    await knownEverywhere(cluster, name);
    return member;
  }

  async chat(t, room, node = this.cluster.nodes[0]) {
    const chat = await Chat.open(node.ws, { room, token: this.token });
    t.after(() => chat.close());
    return chat;
  }

  /** `what` is tip or subscribe. Returns the refusal, or a function that pays. */
  async order(channel, what, order) {
    const begun = await this.ask('POST', `/api/channels/${channel}/${what}`, {
      key: randomUUID(),
      ...order,
    });
    const pay = () => this.ask('GET', begun.location.replace(/^.*?\/api\//, '/api/'));
    return { ...begun, pay };
  }
}
