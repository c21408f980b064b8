// The streamer adds, changes and deletes events.
/// <reference lib="es2022.intl" />
import { useMemo, useState } from 'preact/hooks';
import { toast } from '../app/toast';
import { ask, type ScheduledEvent } from '../net/api';
import { CardsLoading } from '../parts/cards_loading';
import { Dialog } from '../parts/dialog';
import { NoAnswer } from '../parts/empty';
import { Field, Switch, SwitchField, TextField } from '../parts/field';
import { Form } from '../parts/form';
import { Icon } from '../parts/icon';
import { explain } from '../parts/problem';
import { t } from '../text';
import { WaitingNote } from '../upgrade/note';
import { apiPath, FIRST_DAY, LAST_DAY, schedulePath, useSchedule } from './events';
import { HolidaysEditor } from './holidays';
import { changedReaders, ReaderFields, readersOf } from './readers';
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

function TermFields({ event }: { event?: ScheduledEvent }) {
  return (
    <>
      <WaitingNote version="0.5" what={[t.eventUntil, t.eventInHolidays]} />
      <Field
        label={t.eventUntil}
        hint={t.eventUntilHint}
        type="date"
        name="until"
        max={LAST_DAY}
        defaultValue={event?.until}
      />
      <SwitchField
        label={t.eventInHolidays}
        name="ignores_holidays"
        defaultChecked={event?.ignores_holidays}
      />
    </>
  );
}

interface FormProps {
  channel: string;
  /** Without one, the form adds an event. */
  event?: ScheduledEvent;
  /** A node of 0.4 would ignore them. */
  hasTerms: boolean;
  done(): void;
}

function EventForm({ channel, event, hasTerms, done }: FormProps) {
  const [weekly, setWeekly] = useState(event?.weekly ?? false);
  const [weeks, setWeeks] = useState(weeksOf(event?.exceptions ?? []));
  const exceptions = weekly ? exceptionsOf(weeks) : [];
  const [minutes, setMinutes] = useState(String(event?.minutes ?? 60));
  const [rerun, setRerun] = useState<Rerun>({
    recordings: event?.recordings ?? [],
    loop: event?.loop ?? false,
    record: event?.record ?? false,
  });
  const [readers, setReaders] = useState(readersOf(event));
  const played = rerun.recordings.length > 0 ? rerun : undefined;
  return (
    <Form
      method={event ? 'PUT' : 'POST'}
      path={event ? apiPath(event) : schedulePath(channel)}
      prepare={(values) => ({
        ...values,
        minutes: Number(minutes),
        weekly,
        exceptions,
        ignores_holidays: 'ignores_holidays' in values,
        ...played,
        ...changedReaders(readers, event),
      })}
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
      <TextField
        label={t.description}
        name="description"
        rows={3}
        maxLength={DESCRIPTION_MAX}
        defaultValue={event?.description}
      />
      <ReaderFields
        readers={readers}
        isHeld={event?.visibility === 'earlier'}
        change={setReaders}
      />
      <Field
        label={t.eventStart}
        type="datetime-local"
        name="start"
        required
        min={`${FIRST_DAY}T00:00`}
        max={`${LAST_DAY}T23:59`}
        defaultValue={event?.start}
      />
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
      {weekly && hasTerms && <TermFields event={event} />}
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
    again();
  };
  return (
    <div class="stack wide-gap">
      <div class="box stack">
        <div class="row wrap">
          <h2 class="grow">{t.scheduleEvents}</h2>
          <button type="button" class="btn main" onClick={() => setOpen({})}>
            <Icon name="plus" />
            {t.addEvent}
          </button>
        </div>
        <p class="muted">
          {t.scheduleText} {t.eventNamesStream}
        </p>
        <ul class="list">
          {schedule.events.map((event) => (
            <EventRow
              key={event.id}
              event={event}
              by={event.visibility === 'earlier' && t.eventForEarlier}
            >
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
      </div>
      {schedule.holidays && (
        <HolidaysEditor channel={channel} stored={schedule.holidays} done={again} />
      )}
      {open && (
        <Dialog title={open.event ? t.edit : t.addEvent} close={() => setOpen(undefined)}>
          <EventForm
            channel={channel}
            event={open.event}
            hasTerms={Boolean(schedule.holidays)}
            done={done}
          />
        </Dialog>
      )}
    </div>
  );
}
