// Filters, which can be tried first, and the bans of other channels.
import { useState } from 'preact/hooks';
import type { Filter, SharedBans } from '../chat/events';
import { submitted, useAct, useList, type InRoom } from '../chat/hooks';
import { nameOf } from '../chat/text';
import { Field } from '../parts/field';
import { t } from '../text';

interface Trial { checked: number; matched: number; complete: boolean; items: { user: string; text: string }[] }

export function Filters({ room }: InRoom) {
  const items = useList<{ items: (Filter | SharedBans)[] }>(room, { type: 'filters' })?.items ?? [];
  const { act, problem } = useAct(room);
  const [trial, show] = useState<Trial>();
  const filter = submitted(async ({ pattern, regex, exceptions = '', action }, form, type) => {
    const answer = await act<Trial>({ type, pattern, action, regex: regex !== undefined, exceptions: exceptions.split(/\s*[,;،]\s*/).filter(Boolean) });
    show(type === 'try_filter' ? answer : undefined);
    if (answer && type === 'filter') form.reset();
  });
  const share = submitted(async ({ channel }, form) => { if (await act({ type: 'ban_list', channel: nameOf(channel), on: true })) form.reset(); });
  return (
    <section class="box stack">
      <h2>{t.filters}</h2>
      <ul class="list">
        {items.map((item) => {
          const name = item.type === 'filter' ? item.pattern : t.bansOf(item.channel);
          return (
            <li key={name}>
              <div class="grow"><bdi>{name}</bdi>
                {item.type === 'filter' && <p class="muted small">{t.filterActions[item.action]}{item.exceptions.length > 0 && <> · {t.exceptions}: <bdi>{item.exceptions.join(', ')}</bdi></>}</p>}</div>
              <button type="button" class="btn" aria-label={`${t.remove}: ${name}`} onClick={() => void act({ ...item, action: 'off', on: false })}>{t.remove}</button>
            </li>
          );
        })}
      </ul>
      <form class="stack" onSubmit={filter}>
        <Field label={t.wordOrPattern} hint={t.wordHint} name="pattern" required autocapitalize="none" dir="auto" />
        <label class="switch"><input type="checkbox" role="switch" name="regex" />{t.isRegex}</label>
        <Field label={t.exceptions} hint={t.exceptionsHint} name="exceptions" dir="auto" />
        <select name="action" aria-label={t.filterAction}><option value="hold">{t.filterActions.hold}</option><option value="block">{t.filterActions.block}</option></select>
        <div class="row wrap"><button class="btn" name="try_filter">{t.tryFilter}</button><button class="btn main" name="filter">{t.addFilter}</button></div>
      </form>
      {problem}
      <p role="status">{trial && `${t.tried(trial.matched, trial.checked)} ${trial.complete ? '' : t.triedPartly}`}</p>
      {trial && <ul class="said small" tabIndex={0} aria-label={t.tryFilter}>{trial.items.map((m, i) => <li key={i}><strong>{m.user}</strong>: <bdi>{m.text}</bdi></li>)}</ul>}
      <form class="inline" onSubmit={share}><Field label={t.applyBans} name="channel" required autocapitalize="none" /><button class="btn">{t.add}</button></form>
    </section>
  );
}
