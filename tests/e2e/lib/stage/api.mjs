// The HTTP API of a channel's stage, as its host and the holders of its links use it.
import { refusal, whenAvailable } from '../available.mjs';

const secretOf = (url) => url.slice(url.indexOf('#') + 1);

export class StageApi {
  /** `token` is the host's, with the scope `channel`. Requests go to `this.node`. */
  constructor(node, channel, token) {
    Object.assign(this, { node, channel, token });
  }

  /** Opens the stage. */
  static async open(node, channel, token) {
    const api = new StageApi(node, channel, token);
    await api.must('PATCH', '', { open: true });
    return api;
  }

  /** `path` follows /api/channels/NAME/stage. With `token` null, nobody is logged in. */
  must(method, path, body, token = this.token) {
    return whenAvailable(async () => {
      const response = await this.node.fetch(`/api/channels/${this.channel}/stage${path}`, {
        method,
        headers: {
          'Content-Type': 'application/json',
          ...(token && { Authorization: `Bearer ${token}` }),
        },
        body: body && JSON.stringify(body),
      });
      if (!response.ok) throw await refusal(`${method} stage${path}`, response);
      return response.json();
    });
  }

  /** A new link, with its secret as `link`. */
  async link(options = {}) {
    const created = await this.must('POST', '/links', options);
    return { ...created, link: secretOf(created.url) };
  }

  /** `{ id, key }` of a new waiting person, who is logged in if `token` is given. */
  async join(name, token = null) {
    this.sharedLink ??= (await this.link()).link;
    return this.must('POST', '/speakers', { link: this.sharedLink, name }, token);
  }

  /** The same for an admitted one. */
  async admit(name, state = 'backstage', token = null) {
    const speaker = await this.join(name, token);
    await this.change(speaker, { state });
    return speaker;
  }

  change(speaker, changes) {
    return this.must('PATCH', `/speakers/${speaker.id}`, changes);
  }

  remove(speaker) {
    return this.must('DELETE', `/speakers/${speaker.id}`, {});
  }

  /** `{ seat, key, url }` */
  async source(seat) {
    const { sources } = await this.must('GET', '/sources');
    const { url } = sources.find((source) => source.seat === seat);
    return { seat, key: secretOf(url), url };
  }
}
