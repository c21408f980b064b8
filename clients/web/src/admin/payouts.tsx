// What channels are owed. After a transfer, an operator notes it here.
import { useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { ask, type Balances } from '../net/api';
import { Dialog } from '../parts/dialog';
import { Field } from '../parts/field';
import { Form } from '../parts/form';
import { digitsOf } from '../parts/prices';
import { Rows } from '../parts/list';
import { Problem } from '../parts/problem';
import { useSlices } from '../parts/use_list';
import { money } from '../app/format';
import { t } from '../text';
import { PayeeDetails } from './payee';

interface Owed {
  channel: string;
  former?: string;
  currency: string;
  minor: number;
}

/** `channel:NAME`, or `former:NAME:USER` for an earlier owner. */
const PAYEE = /^(channel|former):/;

const payee = (x: Owed) => (x.former ? t.formerOwner(x.former, x.channel) : x.channel);

async function owed(): Promise<Owed[]> {
  const answer = await ask<Balances>('GET', '/api/admin/ledger/balances');
  if (!answer.ok) throw new Error(answer.message);
  return Object.entries({ usd: answer.value.balances_minor, ...answer.value.other_currencies })
    .flatMap(([currency, all]) =>
      Object.entries(all).map(([account, minor]) => ({ account, currency, minor: -minor })),
    )
    .filter((x) => PAYEE.test(x.account) && x.minor > 0)
    .map(({ account, ...rest }) => {
      const [, channel = '', former] = account.split(':');
      return { channel, former, ...rest };
    });
}

export function Payouts() {
  const { value, failed, again } = useLoaded(owed, 'owed');
  const list = useSlices('owed', value);
  const [paying, pay] = useState<Owed>();
  const [shown, show] = useState<Owed>();
  const cost = (x: Owed) => money(x.minor, { currency: x.currency, digits: digitsOf(x.currency) });
  if (failed) return <Problem why={{ status: 0, code: 'no_answer', message: '' }} />;
  return (
    <div class="box">
      <h2>{t.owedToChannels}</h2>
      <Rows list={list} empty={t.nothingOwed}>
        {(x) => (
          <li key={payee(x) + x.currency} class="wrap">
            <div class="grow">
              <strong>{payee(x)}</strong>
              <p class="num">{cost(x)}</p>
            </div>
            <button type="button" class="btn" onClick={() => show(x)}>
              {t.payoutDetails}
            </button>
            <button type="button" class="btn" onClick={() => pay(x)}>
              {t.wasPaid}
            </button>
          </li>
        )}
      </Rows>
      {shown && (
        <Dialog title={`${payee(shown)}: ${cost(shown)}`} close={() => show(undefined)}>
          <PayeeDetails channel={shown.channel} former={shown.former} />
        </Dialog>
      )}
      {paying && (
        <Dialog title={t.paidTo(payee(paying), cost(paying))} close={() => pay(undefined)}>
          <Form
            path={`/api/admin/channels/${paying.channel}/payouts`}
            button={t.save}
            fixed={{ currency: paying.currency, minor: paying.minor, former: paying.former }}
            done={() => {
              pay(undefined);
              again();
            }}
          >
            <Field
              label={t.reference}
              hint={t.referenceHint}
              name="reference"
              required
              maxLength={100}
              autocomplete="off"
            />
          </Form>
        </Dialog>
      )}
    </div>
  );
}
