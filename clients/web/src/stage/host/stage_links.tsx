// The links with which people come to a stage.
import { day, span } from '../../app/format';
import { useLoaded } from '../../app/hooks';
import { ask, type StageLink, type StageLinkList } from '../../net/api';
import { CopyField, Field, SelectField } from '../../parts/field';
import { Form, type Values } from '../../parts/form';
import { Problem } from '../../parts/problem';
import { t } from '../../text';
import { useFocusKept } from '../focus';
import { stagePath, succeeds } from '../requests';

const VALID_S = [3600, 86_400, 604_800, 2_592_000];
const USUAL_S = 604_800;

function Link({ link, revoke }: { link: StageLink; revoke: () => void }) {
  const label = link.user === null ? t.stageLinkForAnyone : t.stageLinkFor(link.user);
  return (
    <li>
      <div class="grow stack tight">
        <CopyField label={label} value={link.url} isSecret />
        <div class="row">
          <p class="grow muted small">{t.until(day(link.expires_ms))}</p>
          <button type="button" class="btn danger" onClick={revoke}>
            {t.revoke}
          </button>
        </div>
      </div>
    </li>
  );
}

const requestOf = ({ user, valid_s: seconds }: Values) => ({
  valid_s: Number(seconds),
  ...(user && { user: user.trim().replace(/^@/, '').toLowerCase() }),
});

export function StageLinks({ channel }: { channel: string }) {
  const path = `${stagePath(channel)}/links` as const;
  const { value, again } = useLoaded(() => ask<StageLinkList>('GET', path), path);
  const revoke = ({ id }: StageLink) => succeeds(ask('DELETE', `${path}/${id}`)).then(again);
  return (
    <div ref={useFocusKept<HTMLDivElement>()} class="stack">
      <p tabIndex={-1} data-focus-home>
        {t.stageLinksText}
      </p>
      <Form
        path={path}
        button={t.stageCreateLink}
        isDisposable
        prepare={requestOf}
        done={(_, form) => {
          form.querySelector('input')!.value = '';
          again();
        }}
      >
        <SelectField
          label={t.stageValidFor}
          name="valid_s"
          options={VALID_S.map((seconds) => [String(seconds), span(seconds)])}
          defaultValue={String(USUAL_S)}
        />
        <Field
          label={t.stageOnlyUser}
          hint={t.stageOnlyUserHint}
          name="user"
          pattern="\s*@?\w{2,25}\s*"
          autocapitalize="none"
          autocomplete="off"
        />
      </Form>
      {value?.ok === false && <Problem why={value} />}
      {value?.ok && (
        <ul class="list" aria-live="polite">
          {value.value.links.map((link) => (
            <Link key={link.id} link={link} revoke={() => void revoke(link)} />
          ))}
        </ul>
      )}
    </div>
  );
}
