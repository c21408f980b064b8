// Corrects or deletes one cue. The form is below the list, so that the editor can listen again.
import { useLayoutEffect, useRef } from 'preact/hooks';
import { clock } from '../app/format';
import { toast } from '../app/toast';
import { hasUnsaved, mayLeave } from '../app/unsaved';
import { ask, type Cue, type Result } from '../net/api';
import { TextField } from '../parts/field';
import { CustomForm, type Values } from '../parts/form';
import { invalid } from '../parts/problem';
import { current } from '../player/current';
import type { Timeline } from '../player/timeline';
import { withCaptionText } from '../recording/refusals';
import { t } from '../text';
import type { Cues } from './cues';

/** A correction that was not saved when the transcript moved to another place on the page. */
export interface Draft {
  language: string;
  cue: Cue;
  text: string;
}

interface Props {
  timeline: Timeline;
  language: string;
  cue: Cue;
  store: Cues;
  draft?: Draft;
  keepDraft?: (draft?: Draft) => void;
  close(): void;
}

export function Correction({ timeline, language, cue, store, draft, keepDraft, close }: Props) {
  const { channel, broadcast } = timeline;
  const path =
    `/api/channels/${channel}/broadcasts/${broadcast}/captions/${language}/cues` as const;
  const element = useRef<HTMLDivElement>(null);
  /** What the next request replaces. undefined: somebody has deleted the cue. */
  const stored = useRef<Cue | undefined>(cue);
  const isSaved = useRef(false);
  useLayoutEffect(() => {
    const area = element.current!;
    const field = area.querySelector('textarea')!;
    if (draft) {
      field.value = draft.text;
      field.dispatchEvent(new Event('input', { bubbles: true }));
      keepDraft?.(undefined);
    }
    field.focus();
    // The form has taken room from the list.
    document.querySelector('.cue-list .edited')?.scrollIntoView({ block: 'nearest' });
    return () => {
      if (!isSaved.current && hasUnsaved(area)) keepDraft?.({ language, cue, text: field.value });
    };
  }, []);

  /** The editor's text stays in the field. Saving it again replaces the other change. */
  const showConflict = async (refusal: Result<Cue>) => {
    const now = await store.load(String(Date.now()));
    if (!now) return withCaptionText(refusal);
    stored.current = now.find((each) => each.start_ms === cue.start_ms);
    return invalid('text', stored.current ? t.cueChangedTo(stored.current.text) : t.cueIsGone);
  };
  const send = async ({ text: typed = '', action }: Values): Promise<Result<Cue>> => {
    const text = action === 'delete' ? '' : typed.trim();
    const old = stored.current;
    if (text === '' && action !== 'delete') return invalid('text', t.cueNeedsText);
    if (text === (old?.text ?? '')) return { ok: true, value: { ...cue, ...old, text } };
    const which = old
      ? { old_start_ms: old.start_ms, old_text: old.text }
      : { start_ms: cue.start_ms, end_ms: cue.end_ms };
    const answer = await ask('POST', path, { ...which, text });
    return !answer.ok && answer.code === 'cue_changed' ? showConflict(answer) : answer;
  };
  const finish = (saved: Cue) => {
    const [from, to] = [timeline.timeOf(cue.start_ms / 1000), timeline.timeOf(cue.end_ms / 1000)];
    // The player may have loaded the text before or after another editor's change.
    for (const { text } of [cue, stored.current ?? cue])
      current.peek()?.engine.replaceText(language, { from, to, text }, saved.text);
    store.replace(stored.current, saved);
    toast(saved.text === '' ? t.deleted : t.saved);
    isSaved.current = true;
    close();
  };
  const cancel = () => {
    if (mayLeave(element.current)) close();
  };
  const onKey = (e: KeyboardEvent) => {
    if (e.key !== 'Escape' || e.isComposing) return;
    e.stopPropagation();
    cancel();
  };
  return (
    <div ref={element} class="correction" onKeyDown={onKey}>
      <CustomForm send={send} done={finish} button={false}>
        <TextField
          label={t.cueAt(clock(cue.start_ms / 1000))}
          name="text"
          rows={2}
          defaultValue={cue.text}
        />
        <div class="row wrap">
          <button class="btn main">{t.save}</button>
          <button type="button" class="btn" onClick={cancel}>
            {t.cancel}
          </button>
          <button class="btn danger" name="action" value="delete">
            {t.delete}
          </button>
        </div>
      </CustomForm>
    </div>
  );
}
