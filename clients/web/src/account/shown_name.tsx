// The user's name in any script.
import { loadMe } from '../app/session';
import type { Me } from '../net/api';
import { Field } from '../parts/field';
import { Form } from '../parts/form';
import { t } from '../text';

export function ShownName({ user }: { user: Me }) {
  return (
    <div class="box stack">
      <Form
        method="PUT"
        path="/api/me/shown-name"
        fixed={{ shown_name: '' }}
        done={() => void loadMe()}
      >
        <Field
          label={t.shownName}
          hint={t.shownNameHint}
          name="shown_name"
          dir="auto"
          defaultValue={user.shown_name}
        />
      </Form>
    </div>
  );
}
