// The streamer sets what the channel collects for.
import { useLoaded } from '../app/hooks';
import { money } from '../app/format';
import { toast } from '../app/toast';
import { ask, site } from '../net/api';
import { Field } from '../parts/field';
import { Form, type Values } from '../parts/form';
import { goalOf } from '../parts/goal';
import { explain } from '../parts/problem';
import { t } from '../text';
import { amountOf } from '../text/forms';

const TITLE_MAX = 50; // letters of any script fit into the ledger's field
const AMOUNT_MAX = 4e9;

export function GoalForm({ channel }: { channel: string }) {
  const prices = useLoaded(site, 'site').value?.payments?.prices;
  const { value: goal, again } = useLoaded(() => goalOf(channel), channel);
  if (!prices || goal === undefined) return null;
  const end = async () => {
    const answer = await ask('PUT', `/api/channels/${channel}/goal`, {});
    toast(answer.ok ? t.saved : explain(answer));
    again();
  };
  const prepare = ({ title, minor: amount, currency }: Values) => {
    const { digits } = prices.find((p) => p.currency === currency)!;
    return { title, currency, minor: Math.min(amountOf(String(amount), digits) || 0, AMOUNT_MAX) };
  };
  return (
    <div class="box stack">
      <h2>{t.goal}</h2>
      {goal ? (
        <div class="row">
          <p class="grow">
            <bdi>{goal.title}</bdi>:{' '}
            {t.ofGoal(money(goal.paid_minor, goal), money(goal.minor, goal))}
          </p>
          <button type="button" class="btn danger" onClick={() => void end()}>
            {t.remove}
          </button>
        </div>
      ) : (
        <Form
          method="PUT"
          path={`/api/channels/${channel}/goal`}
          button={t.save}
          prepare={prepare}
          done={again}
        >
          <Field
            label={t.title}
            name="title"
            required
            maxLength={TITLE_MAX}
            dir="auto"
            autocomplete="off"
          />
          <Field label={t.amount} name="minor" required autocomplete="off" />
          <label class="field">
            {t.currency}
            <select name="currency">
              {prices.map((p) => (
                <option key={p.currency} value={p.currency}>
                  {p.currency.toUpperCase()}
                </option>
              ))}
            </select>
          </label>
        </Form>
      )}
    </div>
  );
}
