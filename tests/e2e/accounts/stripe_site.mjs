// Stripe's stand-in, with the configuration of a site that uses it.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../lib/cluster.mjs';
import { FakeStripe } from '../lib/stripe.mjs';

export async function openStripe(t) {
  const stripe = new FakeStripe({ key: 'sk_live_weir', signing: 'whsec_weir', random: () => 0.25 });
  await stripe.open((await freePorts(1))[0]);
  const folder = mkdtempSync(join(tmpdir(), 'weir-journey-'));
  t.after(async () => {
    await stripe.close();
    rmSync(folder, { recursive: true });
  });
  const lines = ['payments.provider = stripe', `payments.url = ${stripe.url}`];
  for (const secret of ['key', 'signing']) {
    writeFileSync(join(folder, secret), stripe[secret]);
    lines.push(`payments.${secret} = ${join(folder, secret)}`);
  }
  return { stripe, config: [...lines, 'payments.prices = eur 500 1000 2500'].join('\n') };
}
