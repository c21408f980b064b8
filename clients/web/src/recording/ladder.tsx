// Tells a channel's editors about the qualities that a recording still lacks.
import { useEffect } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { ask, type RecordingLadder } from '../net/api';
import { t } from '../text';

const RELOAD_MS = 5000;

function Missing({ ladder }: { ladder: RecordingLadder }) {
  if (ladder.state === 'none') return null;
  const names = ladder.missing.map((name) => (name === 'audio' ? t.soundOnly : name)).join(', ');
  if (ladder.state === 'no_room') return <p class="note missed">{t.qualitiesNoRoom(names)}</p>;
  if (ladder.state === 'failed') return <p class="note missed">{t.qualitiesFailed(names)}</p>;
  return <p class="note">{t.qualitiesAdding(names)}</p>;
}

export function Ladder({ channel, broadcast }: { channel: string; broadcast: string }) {
  const { value: ladder, again } = useLoaded(async () => {
    const path = `/api/channels/${channel}/broadcasts/${broadcast}/ladder`;
    const result = await ask<RecordingLadder>('GET', path);
    return result.ok ? result.value : null;
  }, broadcast);
  const isFinal = ladder?.state === 'done' || ladder?.state === 'off';
  useEffect(() => {
    const timer = isFinal ? undefined : setInterval(again, RELOAD_MS);
    return () => clearInterval(timer);
  }, [isFinal]);
  if (!ladder) return null;
  const incomplete = ladder.incomplete.join(', ');
  return (
    <>
      {!isFinal && <Missing ladder={ladder} />}
      {incomplete && <p class="note missed">{t.qualitiesIncomplete(incomplete)}</p>}
    </>
  );
}
