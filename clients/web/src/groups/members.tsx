// The members of a group, and the form for a pasted list or a file.
import { useId, useState } from 'preact/hooks';
import { toast } from '../app/toast';
import { ask } from '../net/api';
import { Switch } from '../parts/field';
import { explain, Problem, type Why } from '../parts/problem';
import { t } from '../text';
import { BadRows } from './bad_rows';
import type { GroupProps } from './links';

function AddList({ base, group, changed }: GroupProps) {
  const id = useId();
  const [text, type] = useState('');
  const [replaces, replace] = useState(false);
  const [problem, report] = useState<Why>();
  const send = async (list: Blob) => {
    const path = `${base}/groups/${group.id}/members` as const;
    const answer = await (replaces ? ask('PUT', path, list) : ask('POST', path, list));
    report(answer.ok ? undefined : answer);
    if (!answer.ok) return;
    toast(t.groupSize(answer.value.size));
    type('');
    replace(false);
    changed();
  };
  const sendFile = (input: HTMLInputElement) => {
    const file = input.files?.[0];
    if (file) void send(file);
    input.value = ''; // so that the corrected file can be chosen again
  };
  return (
    <div class="stack">
      <div class="field">
        <label for={id}>{t.memberList}</label>
        <textarea
          id={id}
          rows={4}
          dir="ltr"
          spellcheck={false}
          aria-describedby={`${id}-hint`}
          value={text}
          onInput={(e) => type(e.currentTarget.value)}
        />
        <span class="muted small" id={`${id}-hint`}>
          {t.memberListHint}
        </span>
      </div>
      <Switch isOn={replaces} change={replace}>
        {t.replaceMembers}
      </Switch>
      {problem && <Problem why={problem} />}
      <BadRows rows={problem?.failure?.rows} />
      <div class="row wrap">
        <button type="button" class="btn main" onClick={() => void send(new Blob([text]))}>
          {t.add}
        </button>
        <label class="btn">
          {t.memberFile}
          <input
            class="sr"
            type="file"
            accept=".csv,.tsv,.txt"
            onChange={(e) => sendFile(e.currentTarget)}
          />
        </label>
      </div>
    </div>
  );
}

export function Members(props: GroupProps) {
  const { base, group, changed } = props;
  const hasOpenLink = group.invitations.some(({ used, uses }) => used < uses);
  const remove = async (user: string) => {
    const answer = await ask('DELETE', `${base}/groups/${group.id}/members/${user}`);
    toast(answer.ok ? t.groupSize(answer.value.size) : explain(answer));
    changed();
  };
  return (
    <section class="box stack">
      <h3>{t.groupSize(group.size)}</h3>
      <AddList {...props} />
      {hasOpenLink && <p class="note warn">{t.linkReadmits}</p>}
      <ul class="list">
        {group.members.map((user) => (
          <li key={user}>
            <span class="grow">
              <bdi>{user}</bdi>
            </span>
            <button
              type="button"
              class="btn"
              aria-label={`${t.remove}: ${user}`}
              onClick={() => void remove(user)}
            >
              {t.remove}
            </button>
          </li>
        ))}
      </ul>
    </section>
  );
}
