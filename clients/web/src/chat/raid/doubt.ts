// What an owner should know before a raid. The node itself refuses channels that can't be raided.
import { channel, stream } from '../../net/api';
import { t } from '../../text';
import { isolated } from '../slash/words';

/** undefined: there is nothing to ask. */
export async function doubtAbout(target: string, own: string): Promise<string | undefined> {
  if (target === own || !/^\w+$/.test(target)) return undefined;
  const name = isolated(target);
  try {
    const [known, live] = await Promise.all([channel(target), stream(target)]);
    if (!known) return undefined;
    if (!live) return t.raidDoubts.offline!(name);
    if (live.rerun) return t.raidDoubts.rerun!(name);
    return known.settings.chat_off ? t.raidDoubts.noChat!(name) : undefined;
  } catch {
    return t.raidDoubts.unknown!(name);
  }
}
