// Bans everybody who has written a phrase. The moderator sees their names first.
import { useState } from 'preact/hooks';
import { submitted, useTask, type InRoom } from '../chat/hooks';
import { Dialog } from '../parts/dialog';
import { Field } from '../parts/field';
import { t } from '../text';
import { authorsOf, banAll } from './sweep';

export function BanByPhrase({ room, close }: InRoom & { close(): void }) {
  const [users, setUsers] = useState<string[]>();
  const { run, isBusy, problem } = useTask();
  const find = submitted(({ phrase = '' }) =>
    run(async () => setUsers(await authorsOf(room, phrase))),
  );
  const ban = submitted((chosen) => run(() => banAll(room, Object.keys(chosen)).then(close)));
  return (
    <Dialog title={t.banByPhrase} close={close}>
      <p class="muted">{t.banByPhraseText}</p>
      <form class="inline" onSubmit={find} onInput={() => setUsers(undefined)}>
        <Field label={t.phrase} name="phrase" required pattern=".*\S.*\S.*" dir="auto" autofocus />
        <button class="btn" disabled={isBusy}>
          {t.findAuthors}
        </button>
      </form>
      {users?.length === 0 && <p role="status">{t.nothingFound}</p>}
      {users !== undefined && users.length > 0 && (
        <form class="stack" onSubmit={ban}>
          <p role="status">{t.authorsFound(users.length)}</p>
          <div class="said row wrap">
            {users.map((user) => (
              <label key={user} class="chip">
                <input type="checkbox" name={user} defaultChecked />
                {user}
              </label>
            ))}
          </div>
          <button class="btn line danger" disabled={isBusy}>
            {isBusy ? t.wait : t.banChosen}
          </button>
        </form>
      )}
      {problem}
    </Dialog>
  );
}
