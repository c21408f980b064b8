// Other platforms that get the stream, and their status.
import { useLoaded } from '../app/hooks';
import { toast } from '../app/toast';
import { ask, type ListedTarget, type TargetList } from '../net/api';
import { Field, PasswordField } from '../parts/field';
import { Form } from '../parts/form';
import { Icon } from '../parts/icon';
import { explain } from '../parts/problem';
import { t } from '../text';

const REFRESH_MS = 3000;

function Sign({ target }: { target: ListedTarget }) {
  if (target.state === 'live') return <Icon name="check" class="good" />;
  return target.problem || target.state === 'slow' ? (
    <Icon name="warn" class="warm" />
  ) : (
    <Icon name="out" class="muted" />
  );
}

export function Restream({ channel, canEdit = false }: { channel: string; canEdit?: boolean }) {
  const path = `/api/channels/${channel}/restream` as const;
  const { value, again } = useLoaded(
    async () => {
      const answer = await ask<TargetList>('GET', path);
      return answer.ok ? answer.value : undefined; // a failed refresh keeps what is being typed
    },
    channel,
    REFRESH_MS,
  );
  if (!value || (!canEdit && value.targets.length === 0)) return null;
  const change = async (
    method: 'PUT' | 'DELETE',
    target: ListedTarget,
    body?: { paused: boolean },
  ) => {
    if (body?.paused === false && !confirm(t.restreamResult)) return;
    const answer = await ask(method, `${path}/${target.id}`, body);
    toast(answer.ok ? t.saved : explain(answer));
    again();
  };
  return (
    <div class="box stack">
      <h2>{t.restream}</h2>
      {canEdit && <p class="muted">{t.restreamText(value.targets_max)}</p>}
      {canEdit && value.targets_max > 0 && <p class="muted">{t.restreamUnprotected}</p>}
      <ul class="list">
        {value.targets.map((target) => (
          <li key={target.id} class="wrap">
            <Sign target={target} />
            <div class="grow">
              <strong>
                <bdi>{target.server}</bdi>
              </strong>
              <p class="muted small">
                {target.problem && `${t.targetProblems[target.problem] ?? target.problem} `}
                {t.targetStates[target.state]}
              </p>
            </div>
            {canEdit && (
              <button
                type="button"
                class="btn"
                onClick={() => void change('PUT', target, { paused: !target.paused })}
              >
                {target.paused ? t.resumeTarget : t.pauseTarget}
              </button>
            )}
            {canEdit && (
              <button
                type="button"
                class="btn danger"
                onClick={() => confirm(t.removeTargetSure) && void change('DELETE', target)}
              >
                {t.remove}
              </button>
            )}
          </li>
        ))}
      </ul>
      {canEdit && value.targets.length < value.targets_max && (
        <Form
          path={path}
          button={t.add}
          done={(_, form) => {
            form.reset();
            again();
          }}
        >
          <Field
            label={t.targetServer}
            hint={<bdi>rtmps://live.example.com/app</bdi>}
            name="server"
            required
            dir="auto"
            autocomplete="off"
            autocapitalize="none"
            spellcheck={false}
          />
          <PasswordField
            label={t.targetKey}
            hint={t.targetKeyHint}
            name="key"
            autocomplete="new-password"
          />
          <p class="note warn">{t.restreamResult}</p>
        </Form>
      )}
    </div>
  );
}
