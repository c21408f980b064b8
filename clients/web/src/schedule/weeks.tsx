// The single weeks of a weekly event that are moved or left out.
import { t } from '../text';

const WEEKS_MAX = 60;

export interface Week {
  key: number;
  date: string;
  /** '': it is left out. */
  start: string;
}

export function weeksOf(exceptions: string[]): Week[] {
  return exceptions.map((text, key) => {
    const [date = '', start = ''] = text.split('=');
    return { key, date, start };
  });
}

export function exceptionsOf(weeks: Week[]): string[] {
  return weeks.map(({ date, start }) => (start ? `${date}=${start}` : date));
}

interface Props {
  weeks: Week[];
  change(weeks: Week[]): void;
}

export function WeekFields({ weeks, change }: Props) {
  const edit = (week: Week, members: Partial<Week>) =>
    change(weeks.map((other) => (other === week ? { ...week, ...members } : other)));
  const add = () =>
    change([
      ...weeks,
      { key: Math.max(0, ...weeks.map((week) => week.key)) + 1, date: '', start: '' },
    ]);
  return (
    <>
      {weeks.map((week) => (
        <div key={week.key} class="box stack" role="group" aria-label={t.eventWeek}>
          <label class="field">
            {t.eventUsualDate}
            <input
              type="date"
              name="exceptions"
              required
              value={week.date}
              onInput={(e) => edit(week, { date: e.currentTarget.value })}
            />
          </label>
          <label class="field">
            {t.eventMovedTo}
            <input
              type="datetime-local"
              value={week.start}
              onInput={(e) => edit(week, { start: e.currentTarget.value })}
            />
          </label>
          <button type="button" class="btn" onClick={() => change(weeks.filter((w) => w !== week))}>
            {t.remove}
          </button>
        </div>
      ))}
      {weeks.length < WEEKS_MAX && (
        <button type="button" class="btn" onClick={add}>
          {t.eventWeek}
        </button>
      )}
    </>
  );
}
