// A device that logs in with a code.
import { Member } from '../lib/members.mjs';

export const TV_AGENT =
  'Mozilla/5.0 (Web0S; Linux/SmartTV) AppleWebKit/537.36 Chrome/120.0.0.0 Safari/537.36';

export class Device extends Member {
  /** Asks for a code. */
  static async start(cluster, headers = {}) {
    const device = new Device(cluster);
    const all = { 'user-agent': TV_AGENT, ...headers };
    device.code = await device.ask('POST', '/api/login/code', undefined, all);
    return device;
  }

  poll(headers = {}) {
    const { device_code } = this.code;
    return this.ask('POST', '/api/login/code/poll', { device_code }, headers);
  }

  pollAt(node) {
    return this.askOf(node, 'POST', '/api/login/code/poll', { device_code: this.code.device_code });
  }

  async status() {
    return (await this.ask('GET', '/api/me')).status;
  }
}

export function check(person, user_code, headers = {}) {
  return person.ask('POST', '/api/me/login-code/check', { user_code }, headers);
}

export function answer(person, user_code, approve, headers = {}) {
  return person.ask('POST', '/api/me/login-code/answer', { user_code, approve }, headers);
}

/** A device whose code this person has approved. It has not polled yet. */
export async function approvedBy(person) {
  const device = await Device.start(person.cluster);
  const { user_code } = device.code;
  await person.must('POST', '/api/me/login-code/answer', { user_code, approve: true });
  return device;
}
