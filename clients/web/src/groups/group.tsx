// One group: its invitation links, members and name.
import { useEffect, useRef } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { toast } from '../app/toast';
import { mayLeave } from '../app/unsaved';
import { ask, type GroupDetails } from '../net/api';
import { CardsLoading } from '../parts/cards_loading';
import { Field } from '../parts/field';
import { Form } from '../parts/form';
import { explain, Problem } from '../parts/problem';
import { t } from '../text';
import { type Base, type GroupProps, Links } from './links';
import { Members } from './members';

const REFRESH_MS = 10_000;

function Settings({ base, group, changed, close }: GroupProps & { close: () => void }) {
  const path = `${base}/groups/${group.id}` as const;
  const remove = async () => {
    if (!confirm(t.deleteGroupSure(group.name))) return;
    const answer = await ask('DELETE', path);
    toast(answer.ok ? t.deleted : explain(answer));
    if (answer.ok) close();
  };
  return (
    <section class="box stack">
      <Form method="PUT" path={path} done={changed}>
        <Field label={t.groupName} name="name" dir="auto" required defaultValue={group.name} />
      </Form>
      <button type="button" class="btn danger" onClick={() => void remove()}>
        {t.deleteGroup}
      </button>
    </section>
  );
}

export function GroupPage({ base, id, close }: { base: Base; id: string; close: () => void }) {
  const path = `${base}/groups/${id}`;
  const back = useRef<HTMLButtonElement>(null);
  const load = async () => {
    const loaded = await ask<GroupDetails>('GET', path);
    // A failed refresh must not remove a link that is shown only once.
    if (!loaded.ok && loaded.status !== 404) throw new Error(loaded.message);
    return loaded;
  };
  const { value: answer, again } = useLoaded(load, path, REFRESH_MS);
  useEffect(() => back.current?.focus(), []);
  return (
    <div class="stack wide-gap">
      <div class="row">
        <h2 class="grow">
          <bdi>{answer?.ok ? answer.value.name : t.groups}</bdi>
        </h2>
        <button type="button" class="btn" ref={back} onClick={() => mayLeave() && close()}>
          {t.allGroups}
        </button>
      </div>
      {!answer && <CardsLoading n={1} />}
      {answer && !answer.ok && <Problem why={answer} />}
      {answer?.ok && (
        <>
          <Links base={base} group={answer.value} changed={again} />
          <Members base={base} group={answer.value} changed={again} />
          <Settings base={base} group={answer.value} changed={again} close={close} />
        </>
      )}
    </div>
  );
}
