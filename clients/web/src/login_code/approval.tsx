// Shows which device asks to log in, and takes the user's answer.
import { useEffect, useRef } from 'preact/hooks';
import { ago } from '../app/format';
import { ask, type LoginRequest } from '../net/api';
import { CustomForm } from '../parts/form';
import { Icon } from '../parts/icon';
import { t } from '../text';
import { UserCode } from './user_code';

interface Props {
  request: LoginRequest;
  user: string;
  done: (isApproved: boolean) => void;
  /** The code has expired meanwhile, or somebody else has answered. */
  gone: () => void;
}

function Warning({ text }: { text: string }) {
  return (
    <p class="note warn">
      <Icon name="warn" />
      <span>{text}</span>
    </p>
  );
}

export function Approval({ request, user, done, gone }: Props) {
  const { user_code } = request;
  // No button has the focus, so a second Enter approves nothing.
  const question = useRef<HTMLParagraphElement>(null);
  useEffect(() => question.current?.focus(), []);
  return (
    <CustomForm
      button={false}
      isDisposable
      send={({ answer }) =>
        ask('POST', '/api/me/login-code/answer', { user_code, approve: answer === 'approve' })
      }
      done={({ approved }) => done(approved)}
      failed={({ code }) => code === 'unknown_code' && gone()}
    >
      <p ref={question} tabIndex={-1} class="code-login">
        {t.linkCompare}
      </p>
      <UserCode code={user_code} />
      <dl class="code-facts">
        <dt>{t.linkDevice}</dt>
        <dd>
          <bdi>{request.device || t.linkUnknownDevice}</bdi>
        </dd>
        <dt>{t.linkAsked}</dt>
        <dd>{ago(request.created_ms)}</dd>
        <dt>{t.account}</dt>
        <dd>
          <bdi>{user}</bdi>
        </dd>
      </dl>
      <Warning text={t.linkWarning} />
      {!request.same_network && <Warning text={t.linkOtherNetwork} />}
      <button class="btn main full" name="answer" value="approve">
        {t.linkApprove}
      </button>
      <button class="btn full" name="answer" value="deny">
        {t.linkDeny}
      </button>
    </CustomForm>
  );
}
