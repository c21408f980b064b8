// The streamer adds, changes and deletes events.
/// <reference lib="es2022.intl" />
import { useMemo, useState } from 'preact/hooks';
import { toast } from '../app/toast';
import { ask, type ScheduledEvent } from '../net/api';
import { CardsLoading } from '../parts/cards';
import { Dialog } from '../parts/dialog';
import { NoAnswer } from '../parts/empty';
import { Field, Switch } from '../parts/field';
import { Form } from '../parts/form';
import { Icon } from '../parts/icon';
import { explain } from '../parts/problem';
import { t } from '../text';
import { apiPath, schedulePath, useSchedule } from './events';
import { RerunFields, type Rerun } from './rerun';
import { EventRow } from './row';
import { FeedField } from './upcoming';
import { exceptionsOf, WeekFields, weeksOf } from './weeks';

const TITLE_MAX = 100;
const DESCRIPTION_MAX = 500;
const MINUTES_MAX = 1440;
const LOOP_MINUTES_MAX = 10080;

function ZoneField({ zone }: { zone: string }) {
  const zones = useMemo(
    () => [...new Set([zone, 'UTC', ...Intl.supportedValuesOf('timeZone')])].sort(),
    [zone],
  );
  const [chosen, choose] = useState(zone);
  return (
    <label class="field">
      {t.timeZone}
      <select name="zone" dir="ltr" value={chosen} onChange={(e) => choose(e.currentTarget.value)}>
        {zones.map((name) => (
          <option key={name} value={name}>
            {name.replace(/_/g, ' ')}
          </option>
        ))}
      </select>
    </label>
  );
}

interface FormProps {
  channel: string;
  /** Without one, the form adds an event. */
  event?: ScheduledEvent;
  done(): void;
}

function EventForm({ channel, event, done }: FormProps) {
  const [weekly, setWeekly] = useState(event?.weekly ?? false);
  const [weeks, setWeeks] = useState(weeksOf(event?.exceptions ?? []));
  const exceptions = weekly ? exceptionsOf(weeks) : [];
  const [minutes, setMinutes] = useState(String(event?.minutes ?? 60));
  const [rerun, setRerun] = useState<Rerun>({
    recordings: event?.recordings ?? [],
    loop: event?.loop ?? false,
    record: event?.record ?? false,
  });
  const played = rerun.recordings.length > 0 ? rerun : undefined;
  return (
    <Form
      method={event ? 'PUT' : 'POST'}
      path={event ? apiPath(event) : schedulePath(channel)}
      button={t.save}
      prepare={(values) => ({ ...values, minutes: Number(minutes), weekly, exceptions, ...played })}
      done={done}
    >
      <Field
        label={t.title}
        name="title"
        required
        maxLength={TITLE_MAX}
        dir="auto"
        autocomplete="off"
        defaultValue={event?.title}
      />
      <label class="field">
        {t.description}
        <textarea
          name="description"
          rows={3}
          maxLength={DESCRIPTION_MAX}
          dir="auto"
          defaultValue={event?.description}
        />
      </label>
      <label class="field">
        {t.eventStart}
        <input
          type="datetime-local"
          name="start"
          required
          min="2000-01-01T00:00"
          max="2099-12-31T23:59"
          defaultValue={event?.start}
        />
      </label>
      <ZoneField zone={event?.zone ?? Intl.DateTimeFormat().resolvedOptions().timeZone} />
      <label class="field">
        {t.eventMinutes}
        <input
          type="number"
          name="minutes"
          required
          min={1}
          max={played?.loop ? LOOP_MINUTES_MAX : MINUTES_MAX}
          value={minutes}
          onInput={(e) => setMinutes(e.currentTarget.value)}
        />
      </label>
      <Switch isOn={weekly} change={setWeekly}>
        {t.everyWeek}
      </Switch>
      {weekly && <WeekFields weeks={weeks} change={setWeeks} />}
      <RerunFields channel={channel} rerun={rerun} minutes={Number(minutes)} change={setRerun} />
    </Form>
  );
}

export function ScheduleEditor({ channel }: { channel: string }) {
  const { value: schedule, failed, again } = useSchedule(channel);
  const [open, setOpen] = useState<{ event?: ScheduledEvent }>();
  if (!schedule) return failed ? <NoAnswer again={again} /> : <CardsLoading n={1} />;
  const remove = async (event: ScheduledEvent) => {
    if (!confirm(t.deleteEventSure)) return;
    const answer = await ask('DELETE', apiPath(event));
    toast(answer.ok ? t.deleted : explain(answer));
    again();
  };
  // The list is public, so it lacks a rerun's recordings.
  const edit = async (event: ScheduledEvent) => {
    if (!event.rerun) return setOpen({ event });
    const answer = await ask<ScheduledEvent>('GET', apiPath(event));
    if (answer.ok) setOpen({ event: answer.value });
    else toast(explain(answer));
  };
  const done = () => {
    setOpen(undefined);
    toast(t.saved);
    again();
  };
  return (
    <div class="box stack">
      <div class="row wrap">
        <h2 class="grow">{t.schedule}</h2>
        <button type="button" class="btn main" onClick={() => setOpen({})}>
          <Icon name="plus" />
          {t.addEvent}
        </button>
      </div>
      <p class="muted">{t.scheduleText}</p>
      <ul class="list">
        {schedule.events.map((event) => (
          <EventRow key={event.id} event={event}>
            <button type="button" class="btn" onClick={() => void edit(event)}>
              {t.edit}
            </button>
            <button type="button" class="btn danger" onClick={() => void remove(event)}>
              {t.delete}
            </button>
          </EventRow>
        ))}
      </ul>
      <FeedField channel={channel} />
      {open && (
        <Dialog title={open.event ? t.edit : t.addEvent} close={() => setOpen(undefined)}>
          <EventForm channel={channel} event={open.event} done={done} />
        </Dialog>
      )}
    </div>
  );
}
