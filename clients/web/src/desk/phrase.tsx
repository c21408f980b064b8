// Bans everybody who has written a phrase. The moderator sees their names first.
import { useState } from 'preact/hooks';
import { type InRoom } from '../chat/hooks';
import { Dialog } from '../parts/dialog';
import { Field } from '../parts/field';
import { CustomForm, type Values } from '../parts/form';
import { invalid } from '../parts/problem';
import { t } from '../text';
import { authorsOf, banAll } from './sweep';

const resultOf = <T,>(task: Promise<T>) =>
  task.then(
    (value) => ({ ok: true, value }) as const,
    (error: Error) => invalid('', error.message),
  );

export function BanByPhrase({ room, close }: InRoom & { close(): void }) {
  const [users, setUsers] = useState<string[]>();
  const find = ({ phrase = '' }: Values) => resultOf(authorsOf(room, phrase.trim()));
  const ban = (chosen: Values) => resultOf(banAll(room, Object.keys(chosen)));
  return (
    <Dialog title={t.banByPhrase} close={close}>
      <p class="muted">{t.banByPhraseText}</p>
      <CustomForm
        class="inline"
        button={t.findAuthors}
        buttonClass="btn"
        send={find}
        done={setUsers}
        isDisposable
      >
        <div onInput={() => setUsers(undefined)}>
          <Field
            label={t.phrase}
            name="phrase"
            required
            pattern=".*\S.*\S.*"
            dir="auto"
            autofocus
          />
        </div>
      </CustomForm>
      {users?.length === 0 && <p role="status">{t.nothingFound}</p>}
      {users !== undefined && users.length > 0 && (
        <CustomForm
          button={t.banChosen}
          buttonClass="btn line danger"
          send={ban}
          done={close}
          isDisposable
        >
          <p role="status">{t.authorsFound(users.length)}</p>
          <div class="said row wrap">
            {users.map((user) => (
              <label key={user} class="chip">
                <input type="checkbox" name={user} defaultChecked />
                {user}
              </label>
            ))}
          </div>
        </CustomForm>
      )}
    </Dialog>
  );
}
