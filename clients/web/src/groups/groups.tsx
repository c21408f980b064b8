// The groups of a user or of the site, and the groups that the user is in.
import { useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { me } from '../app/session';
import { toast } from '../app/toast';
import { ask, type GroupList, type Memberships } from '../net/api';
import { CardsLoading } from '../parts/cards_loading';
import { Field } from '../parts/field';
import { Form } from '../parts/form';
import { explain, Problem } from '../parts/problem';
import { SlicedRows } from '../parts/sliced_rows';
import { t } from '../text';
import { acceptGroup } from '../ties/answer';
import { RefuseOwner } from '../ties/buttons';
import { Refused } from '../ties/refused';
import { WaitingNote } from '../upgrade/note';
import { GroupPage } from './group';
import type { Base } from './links';

function Kept({ base, open }: { base: Base; open: (id: string) => void }) {
  const answer = useLoaded(() => ask<GroupList>('GET', `${base}/groups`), base).value;
  if (!answer) return <CardsLoading n={1} />;
  if (!answer.ok) return <Problem why={answer} />;
  const groups = [...answer.value.groups].sort((a, b) => a.name.localeCompare(b.name));
  const canCreate = base === '/api/admin' || Boolean(me.value?.channels.length);
  if (!canCreate && groups.length === 0) return null;
  return (
    <section class="box stack">
      <h2>{t.groups}</h2>
      <p class="muted">{base === '/api/me' ? t.ownGroupsText : t.siteGroupsText}</p>
      <WaitingNote version="0.5" />
      <SlicedRows name="groups" items={groups}>
        {({ id, name, size }) => (
          <li key={id}>
            <div class="grow">
              <strong id={`group-${id}`}>
                <bdi>{name}</bdi>
              </strong>
              <p class="muted small">{t.groupSize(size)}</p>
            </div>
            <button
              type="button"
              class="btn"
              aria-describedby={`group-${id}`}
              onClick={() => open(id)}
            >
              {t.edit}
            </button>
          </li>
        )}
      </SlicedRows>
      {canCreate && (
        <Form path={`${base}/groups`} button={t.createGroup} done={({ id }) => open(id)}>
          <Field label={t.groupName} name="name" dir="auto" autocomplete="off" required />
        </Form>
      )}
    </section>
  );
}

function Joined() {
  const path = '/api/me/memberships';
  const { value: answer, again } = useLoaded(() => ask<Memberships>('GET', path), path);
  const [version, setVersion] = useState(0);
  const changed = () => {
    again();
    setVersion((before) => before + 1);
  };
  if (!answer) return null;
  if (!answer.ok) return <Problem why={answer} />;
  const leave = async (id: string, name: string) => {
    if (!confirm(t.leaveGroupSure(name))) return;
    const left = await ask('DELETE', `${path}/${id}`);
    toast(left.ok ? t.done : explain(left));
    changed();
  };
  return (
    <>
      <section class="box stack">
        <h2>{t.memberships}</h2>
        {answer.value.memberships.some(({ tie }) => tie === 'unanswered') && (
          <WaitingNote version="0.6" what={[t.acceptGroup]} />
        )}
        {answer.value.memberships.length === 0 && <p class="muted">{t.noMemberships}</p>}
        <SlicedRows name="memberships" items={answer.value.memberships}>
          {({ id, name, owner, tie }) => (
            <li key={id} class="wrap">
              <div class="grow">
                <strong>
                  <bdi>{name}</bdi>
                </strong>
                <p class="muted small">{owner ? t.groupOf(owner) : t.groupOfSite}</p>
              </div>
              {tie === 'unanswered' && (
                <>
                  <button
                    type="button"
                    class="btn"
                    aria-label={`${t.acceptGroup}: ${name}`}
                    onClick={() => acceptGroup(id, changed)}
                  >
                    {t.acceptGroup}
                  </button>
                  <RefuseOwner owner={owner} changed={changed} />
                </>
              )}
              <button type="button" class="btn danger" onClick={() => void leave(id, name)}>
                {t.leaveGroup}
              </button>
            </li>
          )}
        </SlicedRows>
      </section>
      <Refused version={version} changed={changed} />
    </>
  );
}

export function Groups({ base }: { base: Base }) {
  const [id, open] = useState<string>();
  if (id) return <GroupPage base={base} id={id} close={() => open(undefined)} />;
  return (
    <div class="stack wide-gap">
      <Kept base={base} open={open} />
      {base === '/api/me' && <Joined />}
    </div>
  );
}
