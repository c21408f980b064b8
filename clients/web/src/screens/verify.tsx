// Confirms an e-mail address, by the link in a mail.
import { useLoaded, useTitle } from '../app/hooks';
import type { Place } from '../app/router';
import { loadMe } from '../app/session';
import { readWish } from '../app/wish';
import { ask } from '../net/api';
import { Problem } from '../parts/problem';
import { Quay } from '../parts/quay';
import { t } from '../text';

export default function Verify({ query }: Place) {
  useTitle(t.confirmAddress);
  const code = query.get('code') ?? '';
  const { value } = useLoaded(async () => {
    const answer = await ask('POST', '/api/verify', { code });
    if (answer.ok) await loadMe();
    return answer;
  }, code);
  const video = readWish('video');
  const outcome = value?.ok ? t.confirmed : t.notConfirmed;
  return (
    <Quay title={value ? outcome : t.confirming}>
      {value && !value.ok && <Problem why={value} />}
      {video && (
        <a class="btn main full" href={video}>
          {t.backToVideo}
        </a>
      )}
      <a class={video ? 'btn full' : 'btn main full'} href="/-/account">
        {t.account}
      </a>
    </Quay>
  );
}
