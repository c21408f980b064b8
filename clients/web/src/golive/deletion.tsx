// Deletes a recording. Its clips have their own copy of the video, so it asks about them.
import { useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { toast } from '../app/toast';
import { ask, json, type Clip } from '../net/api';
import { Dialog } from '../parts/dialog';
import { Switch } from '../parts/field';
import { Problem, type Why } from '../parts/problem';
import { t } from '../text';

const PAGE = 100;

interface Props {
  channel: string;
  broadcast: string;
  close(): void;
}

async function clipsOf(channel: string, broadcast: string): Promise<string[]> {
  const found: string[] = [];
  let after: string | null = '';
  while (after !== null) {
    const query: string = `limit=${PAGE}${after && `&after=${after}`}`;
    const page = await json<{ clips: Clip[]; next: string | null }>(
      `/api/channels/${channel}/clips?${query}`,
    );
    found.push(...(page?.clips ?? []).filter((c) => c.broadcast === broadcast).map((c) => c.clip));
    after = page?.next ?? null;
  }
  return found;
}

export function DeleteBroadcast({ channel, broadcast, close }: Props) {
  const clips = useLoaded(() => clipsOf(channel, broadcast), broadcast).value;
  const [withClips, setWithClips] = useState(false);
  const [isBusy, setBusy] = useState(false);
  const [problem, setProblem] = useState<Why>();
  // Clips go first: without the recording, nothing says which ones were made of it.
  const remove = async (): Promise<Why | undefined> => {
    const doomed = withClips ? await clipsOf(channel, broadcast) : [];
    for (const path of [...doomed.map((clip) => `clips/${clip}`), `broadcasts/${broadcast}`]) {
      const answer = await ask('DELETE', `/api/channels/${channel}/${path}`);
      if (!answer.ok && answer.status !== 404) return answer;
    }
    toast(t.deleted);
    close();
    return undefined;
  };
  const start = async () => {
    setBusy(true);
    setProblem(await remove().catch(() => ({ status: 0, code: 'no_answer', message: '' })));
    setBusy(false);
  };
  return (
    <Dialog title={t.deleteBroadcast} close={close}>
      <p>{t.deleteBroadcastSure}</p>
      {clips !== undefined && clips.length > 0 && (
        <>
          <p class="note warn">{t.clipsStay(clips.length)}</p>
          <Switch isOn={withClips} change={setWithClips}>
            {t.deleteClipsToo}
          </Switch>
        </>
      )}
      {problem && <Problem why={problem} />}
      <button
        type="button"
        class="btn line danger"
        disabled={isBusy || !clips}
        onClick={() => void start()}
      >
        {isBusy ? t.wait : t.deleteForever}
      </button>
    </Dialog>
  );
}
