// The groups and the guests of an audience.
import { useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { BadRows } from '../groups/bad_rows';
import { ask, type AudienceSettings, type BadRow, type Result } from '../net/api';
import { Labelled, Switch } from '../parts/field';
import { t } from '../text';
import { groupsOf, invitedNames, loadGroups } from './stored';

/** `fields` is for the form, and `read` gives their members for the request. */
export function useInvited(channel: string, saved: AudienceSettings, prefix: string) {
  const offered = useLoaded(() => loadGroups(channel), channel).value ?? [];
  const [groups, choose] = useState(groupsOf(saved));
  const [text, type] = useState(saved.guests.join('\n'));
  const [rows, report] = useState<BadRow[]>();
  const field = `${prefix}guests`;

  const read = async (): Promise<Result<{ guests: string[]; groups: string[] }>> => {
    report(undefined);
    if (text === saved.guests.join('\n'))
      return { ok: true, value: { guests: saved.guests, groups } };
    const list = await ask('POST', '/api/me/guest-list', new Blob([text]));
    if (list.ok) return { ok: true, value: { guests: list.value.guests, groups } };
    report(list.failure?.rows);
    return { ...list, failure: { ...list.failure, field } };
  };
  const lines = text
    .split('\n')
    .map((line) => line.trim())
    .filter(Boolean);
  const names = (guests = lines) => invitedNames({ guests, groups }, offered, saved.guests);
  const toggle = (group: string, isOn: boolean) =>
    choose(isOn ? [...groups, group] : groups.filter((other) => other !== group));
  const fields = (
    <>
      <fieldset>
        <legend class="label">{t.groups}</legend>
        <input type="hidden" name={`${prefix}groups`} value={[...groups].sort().join()} />
        {offered.map((group) => (
          <Switch
            key={group.id}
            isOn={groups.includes(group.id)}
            change={(isOn) => toggle(group.id, isOn)}
          >
            <bdi>{group.name}</bdi>{' '}
            <span class="muted small">{group.owner ? t.groupSize(group.size) : t.groupOfSite}</span>
          </Switch>
        ))}
        <p>
          <a href="/-/account/groups">{t.manageGroups}</a>
        </p>
      </fieldset>
      <Labelled label={t.invitedUsers} hint={t.invitedUsersHint}>
        {(link) => (
          <textarea
            {...link}
            name={field}
            rows={5}
            dir="ltr"
            spellcheck={false}
            value={text}
            onInput={(e) => type(e.currentTarget.value)}
          />
        )}
      </Labelled>
      <BadRows rows={rows} />
    </>
  );
  return { fields, read, names };
}
