// Loads what a channel's alerts look and sound like. No failure holds an alert back for long.
import { getAdmitted } from '../net/access';
import type { AlertDesign, AlertDesigns, AlertKinds } from '../net/api';
import * as nodes from '../net/nodes';
import { noteTierNames } from '../net/tier_names';
import { withKey } from './feed';
import { KINDS } from './wording';

const WAIT_MS = 5000;

/** A design with the contents of its files. */
export interface Look extends AlertDesign {
  image?: Blob;
  ownSound?: Blob;
}

/** undefined: it has failed, or takes too long. */
function soon<T>(loading: Promise<T> | undefined): Promise<T | undefined> {
  const late = nodes.sleep(WAIT_MS).then(() => undefined);
  return Promise.race([loading, late]).catch(() => undefined);
}

export class Designs {
  /** The last ones that were loaded. */
  kinds: Partial<AlertKinds> = {};
  /** By URL, which changes with the contents. */
  private readonly files = new Map<string, Promise<Blob>>();

  constructor(
    private readonly channel: string,
    private readonly key: string | null,
  ) {}

  async refresh(): Promise<void> {
    const loading = this.get(`/api/channels/${this.channel}/alerts/design`);
    const designs = await soon(loading.then((answer) => answer.json() as Promise<AlertDesigns>));
    if (designs) this.adopt(designs);
  }

  /** Also starts to load their files, and forgets the others. */
  adopt({ kinds, tier_names }: AlertDesigns): void {
    this.kinds = kinds;
    noteTierNames(this.channel, tier_names);
    const urls = KINDS.flatMap((kind) => [kinds[kind].image_url, kinds[kind].sound_url]);
    for (const url of this.files.keys()) if (!urls.includes(url)) this.files.delete(url);
    for (const url of urls) void this.file(url);
  }

  /** Without the files that can't be had now. */
  async lookOf(design: AlertDesign): Promise<Look> {
    const urls = [design.image_url, design.sound_url];
    const [image, ownSound] = await Promise.all(urls.map((url) => soon(this.file(url))));
    return { ...design, image, ownSound };
  }

  private file(url: string | undefined): Promise<Blob> | undefined {
    if (url === undefined || this.files.has(url)) return this.files.get(url ?? '');
    const loading = this.get(url).then((answer) => answer.blob());
    this.files.set(url, loading);
    loading.catch(() => this.files.delete(url));
    return loading;
  }

  private async get(path: string): Promise<Response> {
    const answer = await (this.key ? nodes.get(withKey(path, this.key)) : getAdmitted(path));
    if (!answer?.ok) throw new Error(`${path} is unavailable`);
    return answer;
  }
}
