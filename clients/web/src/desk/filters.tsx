// Filters, which can be tried first, and the bans of other channels.
import { useState } from 'preact/hooks';
import type { Filter, SharedBans } from 'weir-client/chat/events';
import { askRoom, useAct, useAnswer, type InRoom } from '../chat/hooks';
import { nameOf } from '../chat/text';
import { Field, TextField } from '../parts/field';
import { CustomForm, type Values } from '../parts/form';
import { invalid } from '../parts/problem';
import { SlicedRows } from '../parts/sliced_rows';
import { t } from '../text';
import { wordsOf } from './word_list';

interface Trial {
  checked: number;
  matched: number;
  complete: boolean;
  items: { user: string; text: string }[];
}

export function Filters({ room }: InRoom) {
  const items =
    useAnswer<{ items: (Filter | SharedBans)[] }>(room, { type: 'filters' })?.items ?? [];
  const { act, problem } = useAct(room);
  const [trial, show] = useState<Trial>();
  const filter = async (
    { type, pattern = '', regex, exceptions = '', action }: Values,
    form: HTMLFormElement,
  ) => {
    const isRegex = regex !== undefined;
    const patterns = isRegex ? [pattern.trim()] : wordsOf(pattern);
    const send = (one = '') =>
      askRoom<Trial>(
        room,
        { type, pattern: one, action, regex: isRegex, exceptions: wordsOf(exceptions) },
        'pattern',
      );
    show(undefined);
    if (type === 'try_filter') {
      if (patterns.length > 1) return invalid('pattern', t.tryOneWord);
      const answer = await send(patterns[0]);
      if (!answer.ok) return answer;
      show(answer.value);
      return undefined; // it is still unsaved
    }
    let answer = await send(patterns[0]);
    for (const further of patterns.slice(1)) {
      if (answer.ok) answer = await send(further);
    }
    if (answer.ok) form.reset();
    return answer;
  };
  const share = ({ channel }: Values) =>
    askRoom(room, { type: 'ban_list', channel: nameOf(channel), on: true }, 'channel');
  return (
    <section class="box stack">
      <h2>{t.filters}</h2>
      <SlicedRows name="filters" items={items}>
        {(item) => {
          const name = item.type === 'filter' ? item.pattern : t.bansOf(item.channel);
          return (
            <li key={name}>
              <div class="grow">
                <bdi>{name}</bdi>
                {item.type === 'filter' && (
                  <p class="muted small">
                    {t.filterActions[item.action]}
                    {item.exceptions.length > 0 && (
                      <>
                        {' '}
                        · {t.exceptions}: <bdi>{item.exceptions.join(', ')}</bdi>
                      </>
                    )}
                  </p>
                )}
              </div>
              <button
                type="button"
                class="btn"
                aria-label={`${t.remove}: ${name}`}
                onClick={() => void act({ ...item, action: 'off', on: false })}
              >
                {t.remove}
              </button>
            </li>
          );
        }}
      </SlicedRows>
      <CustomForm button={false} send={filter}>
        <TextField
          label={t.wordOrPattern}
          hint={t.wordHint}
          name="pattern"
          required
          autocapitalize="none"
          rows={2}
        />
        <label class="switch">
          <input type="checkbox" role="switch" name="regex" />
          {t.isRegex}
        </label>
        <Field label={t.exceptions} hint={t.exceptionsHint} name="exceptions" dir="auto" />
        <select name="action" aria-label={t.filterAction}>
          <option value="hold">{t.filterActions.hold}</option>
          <option value="block">{t.filterActions.block}</option>
        </select>
        <div class="row wrap">
          <button class="btn" name="type" value="try_filter">
            {t.tryFilter}
          </button>
          <button class="btn main" name="type" value="filter">
            {t.addFilter}
          </button>
        </div>
      </CustomForm>
      {problem}
      <p role="status">
        {trial && `${t.tried(trial.matched, trial.checked)} ${trial.complete ? '' : t.triedPartly}`}
      </p>
      {trial && (
        <ul class="said small" tabIndex={0} aria-label={t.tryFilter}>
          {trial.items.map((m, i) => (
            <li key={i}>
              <strong>{m.user}</strong>: <bdi>{m.text}</bdi>
            </li>
          ))}
        </ul>
      )}
      <CustomForm class="inline" button={false} send={share} done={(_, form) => form.reset()}>
        <Field label={t.applyBans} name="channel" required autocapitalize="none" />
        <button class="btn">{t.add}</button>
      </CustomForm>
    </section>
  );
}
