// Moves a recording to the trash, or erases it. Its clips stay, so it asks about them.
import { useState } from 'preact/hooks';
import { span } from '../app/format';
import { useLoaded } from '../app/hooks';
import { toast } from '../app/toast';
import { ask, json, type ClipPage } from '../net/api';
import { Dialog } from '../parts/dialog';
import { Switch } from '../parts/field';
import { Problem, type Why } from '../parts/problem';
import { t } from '../text';

const PAGE = 100;

interface Props {
  channel: string;
  broadcast: string;
  /** How long the trash keeps it; 0: the site has none. */
  keepMs: number;
  close(): void;
}

async function clipsOf(channel: string, broadcast: string): Promise<string[]> {
  const found: string[] = [];
  let after: string | null = '';
  while (after !== null) {
    const query: string = `limit=${PAGE}${after && `&after=${after}`}`;
    const page = await json<ClipPage>(`/api/channels/${channel}/clips?${query}`);
    found.push(...(page?.clips ?? []).filter((c) => c.broadcast === broadcast).map((c) => c.clip));
    after = page?.next ?? null;
  }
  return found;
}

export function DeleteBroadcast({ channel, broadcast, keepMs, close }: Props) {
  const clips = useLoaded(() => clipsOf(channel, broadcast), broadcast).value;
  const [withClips, setWithClips] = useState(false);
  const [isBusy, setBusy] = useState(false);
  const [problem, setProblem] = useState<Why>();
  // Clips go first: without the recording, nothing says which ones were made of it.
  const remove = async (toTrash: boolean): Promise<Why | undefined> => {
    const doomed = withClips ? await clipsOf(channel, broadcast) : [];
    const requests: ['PUT' | 'DELETE', `${'clips' | 'trash' | 'broadcasts'}/${string}`][] =
      doomed.map((clip) => ['DELETE', `clips/${clip}`]);
    requests.push(toTrash ? ['PUT', `trash/${broadcast}`] : ['DELETE', `broadcasts/${broadcast}`]);
    let result = toTrash ? t.movedToTrash : t.deleted;
    for (const [method, path] of requests) {
      const answer = await ask(method, `/api/channels/${channel}/${path}`);
      if (!answer.ok && answer.status !== 404) return answer;
      if (answer.ok && 'untraced_reruns' in answer.value) result = t.checkOldReruns;
    }
    toast(result);
    close();
    return undefined;
  };
  const start = async (toTrash: boolean) => {
    setBusy(true);
    setProblem(await remove(toTrash).catch(() => ({ status: 0, code: 'no_answer', message: '' })));
    setBusy(false);
  };
  return (
    <Dialog title={t.deleteBroadcast} close={close}>
      <p>{keepMs > 0 ? t.trashText(span(Math.ceil(keepMs / 1000))) : t.deleteBroadcastSure}</p>
      <p>{t.reachesReruns}</p>
      {clips !== undefined && clips.length > 0 && (
        <>
          <p class="note warn">{t.clipsStay(clips.length)}</p>
          <Switch isOn={withClips} change={setWithClips}>
            {t.deleteClipsToo}
          </Switch>
          {withClips && keepMs > 0 && <p class="muted small">{t.clipsHaveNoTrash}</p>}
        </>
      )}
      {problem && <Problem why={problem} />}
      {keepMs > 0 && (
        <button
          type="button"
          class="btn main"
          disabled={isBusy || !clips}
          onClick={() => void start(true)}
        >
          {t.moveToTrash}
        </button>
      )}
      <button
        type="button"
        class="btn line danger"
        disabled={isBusy || !clips}
        onClick={() => void start(false)}
      >
        {isBusy ? t.wait : t.deleteForever}
      </button>
    </Dialog>
  );
}
