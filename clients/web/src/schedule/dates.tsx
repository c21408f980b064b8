// The coming dates of a weekly event. Each has a URL of its own.
import { json, type EventDate, type ScheduledEvent } from '../net/api';
import { List } from '../parts/list';
import { useList } from '../parts/use_list';
import { t } from '../text';
import { apiPath, pagePath } from './events';
import { DateChange, Period } from './row';

const PAGE_SIZE = 6;

export function Dates({ event }: { event: ScheduledEvent }) {
  const list = useList<EventDate>(`${apiPath(event)}/dates`, 'dates', {
    size: PAGE_SIZE,
    get: json,
  });
  if (list.items?.length === 0) return null;
  return (
    <section class="box stack" aria-label={t.eventDates}>
      <h2>{t.eventDates}</h2>
      <List list={list} empty={null}>
        {(dates) => (
          <ul class="list">
            {dates.map((date) => (
              <li key={date.date} class="wrap event-text">
                <a href={pagePath(event, date.date)}>
                  <Period of={date} />
                </a>
                <DateChange date={date} />
              </li>
            ))}
          </ul>
        )}
      </List>
    </section>
  );
}
