// The site of the journeys: three nodes behind a proxy, a relay, and a browser with a camera.
import { openAs } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { SMALL } from '../lib/recording.mjs';
import { Relay, UNCHECKED } from '../lib/relay.mjs';
import { launchWithDevices } from '../studio/controls.mjs';
import { H264, makeFile, uploader } from '../uploads/upload.mjs';

export const PASSWORD = 'a long river sentence';
export const PHONE = { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true };

const CONFIG = `${SMALL}${UNCHECKED}
media.ladder = none
accounts.signup = open
`;

export class Site {
  /** `config`: further lines for the nodes. `trusted`: the relay may carry protected video. */
  static async start(config = '', { trusted = false } = {}) {
    const site = new Site();
    site.cluster = await Cluster.start(CONFIG + config);
    site.nodes = site.cluster.nodes;
    try {
      site.relay = await Relay.start(site.cluster, { https: true, trusted });
      site.browser = await launchWithDevices();
      for (const node of site.nodes) {
        await until('the relay', async () => (await node.json('/api/nodes')).relays?.length);
      }
    } catch (e) {
      await site.stop();
      throw e;
    }
    return site;
  }

  async stop() {
    await this.browser?.close();
    await this.cluster.stop();
  }

  /** A browser of its own, for a person with a token or for a visitor. It accepts all dialogs. */
  open(t, person, path, { node = this.nodes[0], ...options } = {}) {
    return openAs(t, this.browser, node, person, path, options);
  }

  /** A user with PASSWORD and a log-in, for `open`. */
  async user(name) {
    const path = `/api/admin/users/${name}`;
    await this.cluster.create('/api/admin/users', { name });
    await this.cluster.admin('POST', `${path}/password`, { password: PASSWORD });
    const { token } = await this.cluster.create(`${path}/tokens`, { scopes: ['session'] });
    return { name, token };
  }

  /** The bytes of a small MP4 file. */
  film(seconds = 2) {
    const words = `-f lavfi -i testsrc2=size=160x90:rate=5 -t ${seconds} ${H264}`;
    return makeFile(this.cluster.dir, `${seconds}.mp4`, words);
  }

  /** An `uploader`. Its `add` publishes a film, and resolves with the id. */
  async channel(name) {
    const channel = await uploader(this.cluster, name);
    const add = async (title, film, audience = { audience: 'public' }) => {
      const id = await channel.send(film, { metadata: { title } });
      await channel.ended(id);
      await channel.must('PUT', `/audience/${id}`, audience);
      return id;
    };
    return { ...channel, add };
  }
}

/** Sends the form of the sign-up or the log-in. */
export async function enter(page, name) {
  await page.locator('[name=name]').fill(name);
  await page.locator('[name=password]').fill(PASSWORD);
  await page.keyboard.press('Enter');
}
