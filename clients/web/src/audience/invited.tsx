// The groups and the guests of an audience.
import { useId, useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { BadRows } from '../groups/bad_rows';
import { ask, type AudienceSettings, type BadRow, type GroupList, type Result } from '../net/api';
import { Switch } from '../parts/field';
import { t } from '../text';

const NAMED_GUESTS_MAX = 10;

/** A node of 0.4 reports no groups. */
export function groupsOf({ groups = [] }: Partial<AudienceSettings>): string[] {
  return groups;
}

/** New guests come first. The rest of a long list is only counted. */
export function guestNames(guests: string[], before: string[]): string[] {
  const added = guests.filter((name) => !before.includes(name));
  const named = [...new Set([...added, ...guests])].slice(0, NAMED_GUESTS_MAX);
  const rest = guests.length - named.length;
  return rest > 0 ? [...named, `+${rest}`] : named;
}

/** `fields` is for the form, and `read` gives their members for the request. */
export function useInvited(channel: string, saved: AudienceSettings) {
  const id = useId();
  const path = `/api/channels/${channel}/groups`;
  const answer = useLoaded(() => ask<GroupList>('GET', path), path).value;
  const offered = answer?.ok ? [...answer.value.groups] : [];
  offered.sort((a, b) => a.name.localeCompare(b.name));
  const [groups, choose] = useState(groupsOf(saved));
  const [text, type] = useState(saved.guests.join('\n'));
  const [rows, report] = useState<BadRow[]>();

  const read = async (): Promise<Result<{ guests: string[]; groups: string[] }>> => {
    report(undefined);
    if (text === saved.guests.join('\n'))
      return { ok: true, value: { guests: saved.guests, groups } };
    const list = await ask('POST', '/api/me/guest-list', new Blob([text]));
    if (list.ok) return { ok: true, value: { guests: list.value.guests, groups } };
    report(list.failure?.rows);
    return list;
  };
  const toggle = (group: string, isOn: boolean) =>
    choose(isOn ? [...groups, group] : groups.filter((other) => other !== group));
  const fields = (
    <>
      <fieldset>
        <legend class="label">{t.groups}</legend>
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
      <div class="field">
        <label for={id}>{t.invitedUsers}</label>
        <textarea
          id={id}
          name="guests"
          rows={5}
          dir="ltr"
          spellcheck={false}
          value={text}
          onInput={(e) => type(e.currentTarget.value)}
        />
        <span class="muted small">{t.invitedUsersHint}</span>
      </div>
      <BadRows rows={rows} />
    </>
  );
  const groupNames = offered.filter((group) => groups.includes(group.id)).map(({ name }) => name);
  return { fields, read, groupNames };
}
