// An event in a list, and its time in the reader's zone.
import type { ComponentChildren } from 'preact';
import { period } from '../app/format';
import type { ScheduledEvent } from '../net/api';
import { t } from '../text';
import { pagePath } from './events';

export function When({ event }: { event: ScheduledEvent }) {
  return (
    <>
      <time dateTime={new Date(event.start_ms).toISOString()}>
        {period(event.start_ms, event.end_ms)}
      </time>
      {event.weekly && ` · ${t.everyWeek}`}
      {event.rerun && ` · ${t.rerun}`}
    </>
  );
}

interface Props {
  event: ScheduledEvent;
  /** Its buttons. */
  children: ComponentChildren;
}

export function EventRow({ event, children }: Props) {
  return (
    <li class="wrap">
      <div class="grow event-text">
        <a href={pagePath(event)}>
          <strong>
            <bdi>{event.title}</bdi>
          </strong>
        </a>
        <p class="muted small">
          <When event={event} />
        </p>
      </div>
      <div class="row">{children}</div>
    </li>
  );
}
