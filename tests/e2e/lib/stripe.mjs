// A stand-in for Stripe's API (docs.stripe.com/api): Checkout, subscriptions, invoices, refunds and
// signed events. It follows Stripe's documents, not what Weir expects; stripe_types.mjs checks its
// `traffic`. Like Stripe, it throttles, and delivers events late, repeatedly and in any order.
import { createHmac } from 'node:crypto';
import { createServer } from 'node:http';
import { sleep } from './cluster.mjs';

export const CURRENT = '2026-12-16.endive';
export const OLD = '2024-06-20';
const MONTH_S = 30 * 86_400;
const MINIMUM = { eur: 50, jpy: 50, sek: 300 };

const nowS = () => Math.floor(Date.now() / 1000);
const list = (data) => ({ object: 'list', data, has_more: false });
const newest = (all, n) => ({ ...list(all.slice(-n).reverse()), has_more: all.length > n });
const refuse = (status, message, code) => {
  const type = status === 402 ? 'card_error' : 'invalid_request_error';
  return [status, { error: { type, message, code } }];
};

/** "a[b][0]=c" becomes { a: { b: { 0: 'c' } } }. */
function parse(text) {
  const all = {};
  for (const [name, value] of new URLSearchParams(text)) {
    const path = name.replaceAll(']', '').split('[');
    const last = path.pop();
    const parent = path.reduce((o, word) => (o[word] ??= {}), all);
    parent[last || Object.keys(parent).length] = value;
  }
  return all;
}

/** Objects are kept in the current form, with hidden members in `own`. */
function render(stored, version) {
  const { own, ...object } = structuredClone(stored);
  if (version !== OLD) return object;
  if (object.object === 'charge') object.invoice = own.invoice;
  if (object.object === 'invoice') {
    const { subscription, metadata } = object.parent.subscription_details;
    Object.assign(object, { subscription, subscription_details: { metadata }, charge: own.charge });
    delete object.parent;
  }
  if (object.object === 'subscription') {
    const [item] = object.items.data;
    object.current_period_end = item.current_period_end;
    object.current_period_start = item.current_period_start;
    delete item.current_period_end;
    delete item.current_period_start;
  }
  return object;
}

export class FakeStripe {
  sessions = {};
  subscriptions = {};
  invoices = {};
  charges = {};
  products = {};
  /** The endpoints that were made in the dashboard. */
  webhooks = [];
  /** Those for thin events. */
  destinations = [];
  events = [];
  /** All events, also the delivered ones. */
  history = [];
  /** Every request, answer and event. */
  traffic = [];
  /** Returns an answer that replaces the usual one. */
  intercept = () => undefined;
  /** A promise that holds an answer back, which meanwhile gets outdated. */
  delay = () => undefined;
  throttles = true;
  #answers = new Map();
  #throttled = new Set();
  #ids = 0;
  #requests = 0;
  #clock = 0;

  /** `managed`: the account has Managed Payments as its default. */
  constructor({ key, signing, random, managed = false }) {
    Object.assign(this, { key, signing, random, managed, livemode: key.includes('_live_') });
  }

  async open(port) {
    this.url = `http://127.0.0.1:${port}`;
    this.server = createServer((req, res) => {
      const parts = [];
      req.on('data', (d) => parts.push(d));
      req.on('end', () => this.serve(req, Buffer.concat(parts).toString(), res));
    });
    await new Promise((done) => this.server.listen(port, '127.0.0.1', done));
  }

  close() {
    this.server.closeAllConnections();
    return new Promise((done) => this.server.close(done));
  }

  id(kind) {
    return `${kind}_${this.livemode ? 1 : 0}${String(++this.#ids).padStart(13, '0')}`;
  }

  /** Later events have later times. */
  seconds() {
    this.#clock = Math.max(this.#clock + 1, nowS());
    return this.#clock;
  }

  // --- The API ---

  serve(req, text, res) {
    const session = this.sessions[req.url.replace('/pay/', '')];
    if (session && req.method === 'GET') {
      const { name } = this.products[session.own.price.product];
      res.writeHead(200, { 'content-type': 'text/html' });
      res.end(`<form method="post"><h1>${name}</h1><button>Pay</button></form>`);
    } else if (session) {
      this.pay(session);
      res.writeHead(303, { location: session.success_url }).end();
    } else {
      const [status, body] = this.intercept(req) ?? this.admit(req, text);
      const json = JSON.stringify(body);
      res.writeHead(status, { 'content-type': 'application/json' });
      Promise.resolve(this.delay(req)).then(() => res.end(json));
    }
  }

  /** No request is throttled twice. */
  admit(req, text) {
    if (req.headers.authorization !== `Bearer ${this.key}`) return refuse(401, 'Unknown key.');
    const request = `${req.method} ${req.url} ${text}`;
    if (this.throttles && ++this.#requests % 3 === 1 && !this.#throttled.has(request)) {
      this.#throttled.add(request);
      return refuse(429, 'Too many requests.', 'rate_limit');
    }
    const key = req.headers['idempotency-key'];
    const before = this.#answers.get(key);
    if (before && before.text !== text) return refuse(400, 'The key was used for another request.');
    const answer = before?.answer ?? this.answer(req, text);
    if (key) this.#answers.set(key, { text, answer });
    return answer;
  }

  answer(req, text) {
    const { pathname, search } = new URL(req.url, this.url);
    const version = req.headers['stripe-version'];
    const form = parse(text || search);
    const [, kind, id] =
      /^\/v1\/(subscriptions|invoices|charges|events)\/(\w+)$/.exec(pathname) ?? [];
    const route = `${req.method} ${kind ? `${kind}/ID` : pathname.slice('/v1/'.length)}`;
    const found = kind === 'events' ? this.history.find((e) => e.id === id) : this[kind]?.[id];
    if (kind && !found) return refuse(404, `No such object: ${id}`, 'resource_missing');
    const [status, stored] = this.run(route, found, form, version);
    const body = render(stored, version);
    this.traffic.push({ version, route, form, answer: status === 200 ? body : undefined });
    return [status, body];
  }

  run(route, found, form, version) {
    switch (route) {
      case 'POST checkout/sessions':
        return this.checkout(form, version);
      case 'POST billing_portal/sessions':
        return this.portal(form);
      case 'POST products':
        if (this.products[form.id]) return refuse(400, 'It exists.', 'resource_already_exists');
        return [200, this.product({ ...form, active: true })];
      case 'GET events':
        return [200, this.listEvents(form)];
      case 'GET webhook_endpoints':
        return [200, list(this.webhooks)];
      case 'GET core/event_destinations':
        return [200, { data: this.destinations, next_page_url: null }];
      case 'GET invoice_payments':
        return [200, this.invoicePayments(form)];
      case 'POST refunds':
        return this.createRefund(form);
      case 'GET refunds':
        return [200, list(this.chargeNamed(form)?.own.refunds.slice().reverse() ?? [])];
      case 'GET disputes':
        return [200, list(this.chargeNamed(form)?.own.disputes.slice().reverse() ?? [])];
      case 'POST subscriptions/ID':
        return this.update(found, form);
      case 'DELETE subscriptions/ID':
        if (found.ended_at) return refuse(404, 'No such subscription.', 'resource_missing');
        return [200, this.end(found.id)];
      case 'GET charges/ID':
        if (!Object.values(form.expand ?? {}).includes('refunds')) return [200, found];
        return [200, { ...found, refunds: newest(found.own.refunds, 10) }];
      case 'GET subscriptions/ID':
      case 'GET events/ID':
      case 'GET invoices/ID':
        return [200, found];
      default:
        return refuse(404, `Unknown request: ${route}`);
    }
  }

  product(members) {
    const product = { id: this.id('prod'), object: 'product', ...members };
    this.products[product.id] = product;
    return product;
  }

  /** A product that comes from `product_data` is inactive. */
  price({ currency, unit_amount: amount, product, product_data: data }) {
    product ??= this.product({ ...data, active: false }).id;
    return { id: this.id('price'), currency, unit_amount: Number(amount), product };
  }

  checkout(form, version) {
    const [item] = Object.values(form.line_items);
    const price = this.price(item.price_data);
    const total = price.unit_amount * Number(item.quantity);
    if (!form.success_url || (form.mode === 'subscription') !== 'recurring' in item.price_data) {
      return refuse(400, 'A parameter is missing.', 'parameter_missing');
    }
    if (this.managed && (version === OLD || form.managed_payments?.enabled !== 'false')) {
      return refuse(400, 'Managed Payments needs a newer version, and a tax code.');
    }
    if (total < MINIMUM[price.currency]) return refuse(400, 'Too little.', 'amount_too_small');
    const id = this.id('cs');
    this.sessions[id] = {
      id,
      object: 'checkout.session',
      url: `${this.url}/pay/${id}`,
      mode: form.mode,
      success_url: form.success_url,
      metadata: form.metadata ?? {},
      currency: price.currency,
      amount_total: total,
      payment_status: 'unpaid',
      own: { form, price },
    };
    return [200, this.sessions[id]];
  }

  portal({ customer }) {
    if (!Object.values(this.subscriptions).some((s) => s.customer === customer)) {
      return refuse(400, 'No such customer.', 'resource_missing');
    }
    return [200, { object: 'billing_portal.session', url: `${this.url}/portal/${customer}` }];
  }

  /** Newest first, in pages. */
  listEvents({ created, types, limit = 10, starting_after: after }) {
    const isWanted = (event) =>
      event.created >= Number(created?.gte ?? 0) &&
      (!types || Object.values(types).includes(event.type));
    const all = this.history.filter(isWanted).reverse();
    const rest = all.slice(all.findIndex(({ id }) => id === after) + 1);
    return { ...list(rest.slice(0, Number(limit))), has_more: rest.length > Number(limit) };
  }

  invoicePayments({ invoice, payment, status = 'paid' }) {
    const all = Object.values(this.charges).map((charge) => ({
      object: 'invoice_payment',
      invoice: charge.own.invoice,
      status: 'paid',
      payment: { type: 'payment_intent', payment_intent: charge.payment_intent },
    }));
    const isWanted = (one) =>
      one.invoice &&
      one.status === status &&
      (!invoice || one.invoice === invoice) &&
      (!payment || one.payment.payment_intent === payment.payment_intent);
    return list(all.filter(isWanted));
  }

  chargeNamed({ charge, payment_intent: intent }) {
    return Object.values(this.charges).find((c) => c.id === charge || c.payment_intent === intent);
  }

  createRefund(form) {
    const charge = this.chargeNamed(form);
    if (!charge) return refuse(400, 'No such payment.', 'resource_missing');
    if (charge.refunded) return refuse(400, 'It was refunded.', 'charge_already_refunded');
    if (charge.own.isChargedBack) return refuse(400, 'It was charged back.', 'charge_disputed');
    const rest = charge.amount - charge.amount_refunded;
    const amount = Number(form.amount ?? rest);
    if (amount > rest) return refuse(400, 'More than is left.', 'amount_too_large');
    return [200, this.refund(charge, amount)];
  }

  /** By default, a change applies even if its payment fails. The rest of a month counts as whole. */
  update(sub, form) {
    const [item] = sub.items.data;
    const change = form.items?.[0];
    const price = change ? this.price(change.price_data) : item.price;
    const due = Math.max(0, price.unit_amount - item.price.unit_amount);
    const fails = due > 0 && sub.own.declines;
    if (sub.ended_at) return refuse(400, 'A canceled subscription stays as it is.');
    if (change && change.id !== item.id) return refuse(400, 'No such item.', 'resource_missing');
    if (change && !this.products[price.product]?.active) return refuse(400, 'Inactive product.');
    if (fails && form.payment_behavior === 'error_if_incomplete') {
      return refuse(402, 'The card was declined.', 'card_declined');
    }
    const ends = form.cancel_at_period_end === 'true';
    if (form.cancel_at === '' || ends || (form.cancel_at_period_end && sub.cancel_at_period_end)) {
      sub.cancel_at_period_end = ends;
      sub.cancel_at = ends ? item.current_period_end : null;
    }
    item.price = price;
    Object.assign(sub.metadata, form.metadata);
    if (change && form.proration_behavior === 'always_invoice') {
      const invoice = this.invoice(sub, 'subscription_update', due, nowS());
      if (fails) this.fail(invoice);
      else this.settle(invoice);
    }
    this.report('customer.subscription.updated', sub);
    return [200, sub];
  }

  // --- What payers and banks do ---

  /** Returns the subscription, or the charge of a one-time payment. */
  pay(session) {
    session.payment_status = 'paid';
    if (session.mode === 'payment') {
      const { metadata } = session.own.form.payment_intent_data;
      const charge = this.charge(session.amount_total, metadata);
      session.payment_intent = charge.payment_intent;
      this.report('checkout.session.completed', session);
      return charge;
    }
    const sub = this.subscribe(session);
    session.subscription = sub.id;
    this.report('checkout.session.completed', session);
    this.settle(this.nextMonth(sub, 'subscription_create'));
    return sub;
  }

  subscribe({ own: { form, price } }) {
    const id = this.id('sub');
    this.subscriptions[id] = {
      id,
      object: 'subscription',
      status: 'incomplete',
      customer: this.id('cus'),
      metadata: { ...form.subscription_data.metadata },
      cancel_at_period_end: false,
      cancel_at: null,
      ended_at: null,
      items: list([
        { id: this.id('si'), price, current_period_start: nowS(), current_period_end: nowS() },
      ]),
      own: { declines: false, taxPercent: 0 },
    };
    return this.subscriptions[id];
  }

  /** Returns the open invoice. */
  nextMonth(sub, reason = 'subscription_cycle') {
    const [item] = sub.items.data;
    const start = item.current_period_end;
    item.current_period_start = start;
    item.current_period_end += MONTH_S;
    if (reason === 'subscription_cycle') this.report('customer.subscription.updated', sub);
    return this.invoice(sub, reason, item.price.unit_amount, start);
  }

  /** An invoice keeps the subscription's metadata as it is now. */
  invoice(sub, reason, net, start) {
    const [item] = sub.items.data;
    const details = { subscription: sub.id, metadata: { ...sub.metadata } };
    const invoice = {
      id: this.id('in'),
      object: 'invoice',
      created: this.seconds(),
      status: 'open',
      billing_reason: reason,
      currency: item.price.currency,
      total: net + Math.round((net * sub.own.taxPercent) / 100),
      total_excluding_tax: net,
      amount_paid: 0,
      parent: { type: 'subscription_details', subscription_details: details },
      lines: list([{ period: { start, end: item.current_period_end } }]),
      own: { subscription: sub.id, charge: null },
    };
    this.invoices[invoice.id] = invoice;
    sub.latest_invoice = invoice.id;
    return invoice;
  }

  settle(invoice) {
    const sub = this.subscriptions[invoice.own.subscription];
    if (!sub.ended_at) sub.status = 'active';
    Object.assign(invoice, { status: 'paid', amount_paid: invoice.total });
    if (invoice.total > 0) invoice.own.charge = this.charge(invoice.total, {}, invoice.id).id;
    this.report('invoice.paid', invoice);
    return invoice;
  }

  fail(invoice) {
    const sub = this.subscriptions[invoice.own.subscription];
    if (sub.status === 'active') sub.status = 'past_due';
    this.report('invoice.payment_failed', invoice);
  }

  charge(amount, metadata = {}, invoice = null) {
    const id = this.id('ch');
    this.charges[id] = {
      id,
      object: 'charge',
      amount,
      amount_refunded: 0,
      refunded: false,
      disputed: false,
      metadata,
      payment_intent: this.id('pi'),
      own: { invoice, refunds: [], disputes: [] },
    };
    return this.charges[id];
  }

  /** Of the subscription's newest invoice. */
  chargeOf(sub) {
    return this.charges[this.invoices[sub.latest_invoice].own.charge];
  }

  /** Without an amount: the rest. */
  refund(charge, amount = charge.amount - charge.amount_refunded, status = 'succeeded') {
    const id = this.id('re');
    const refund = { id, object: 'refund', charge: charge.id, amount, status };
    charge.own.refunds.push(refund);
    charge.amount_refunded += amount;
    charge.refunded = charge.amount_refunded === charge.amount;
    this.report('charge.refunded', charge);
    return refund;
  }

  failRefund(refund, status = 'failed') {
    const charge = this.charges[refund.charge];
    refund.status = status;
    charge.amount_refunded -= refund.amount;
    charge.refunded = false;
    this.report(status === 'failed' ? 'refund.failed' : 'refund.updated', refund, CURRENT);
  }

  dispute(
    { id: charge, amount },
    status = 'needs_response',
    withdraws = status === 'needs_response',
  ) {
    const dispute = { id: this.id('dp'), object: 'dispute', charge, amount, status };
    dispute.balance_transactions = withdraws ? [{ amount: -amount }] : [];
    this.charges[charge].own.isChargedBack = withdraws;
    this.charges[charge].own.disputes.push(dispute);
    this.charges[charge].disputed = true;
    const version = status === 'prevented' ? CURRENT : undefined;
    this.report('charge.dispute.created', dispute, version);
    if (withdraws) this.report('charge.dispute.funds_withdrawn', dispute, version);
    return dispute;
  }

  win(dispute) {
    this.charges[dispute.charge].own.isChargedBack = false;
    dispute.status = 'won';
    dispute.balance_transactions.push({ amount: dispute.amount });
    this.report('charge.dispute.funds_reinstated', dispute);
  }

  /** In the billing mode "flexible", the portal leaves `cancel_at_period_end` false. */
  cancelInPortal(sub) {
    sub.cancel_at = sub.items.data[0].current_period_end;
    this.report('customer.subscription.updated', sub);
  }

  end(id) {
    const sub = Object.assign(this.subscriptions[id], { status: 'canceled', ended_at: nowS() });
    this.report('customer.subscription.deleted', sub);
    return sub;
  }

  // --- Events: an endpoint keeps the version of its creation, so both are in use ---

  report(type, object, version = this.random() < 0.5 ? OLD : CURRENT) {
    const event = {
      id: this.id('evt'),
      object: 'event',
      api_version: version,
      created: this.seconds(),
      type,
      livemode: this.livemode,
      data: { object: render(object, version) },
    };
    this.events.push(event);
    this.history.push(event);
    this.traffic.push({ version, event: structuredClone(event) });
  }

  /** What an endpoint for thin events gets instead. */
  thin({ id, created, type, livemode, data: { object } }) {
    const url = `/v1/${object.object.replace('.', '/')}s/${object.id}`;
    return {
      id: this.id('evt'),
      object: 'v2.core.event',
      created: new Date(created * 1000).toISOString(),
      type: `v1.${type}`,
      livemode,
      related_object: { id: object.id, type: object.object, url },
      snapshot_event: id,
    };
  }

  async send(event, node) {
    const body = JSON.stringify(event);
    const time = nowS();
    const code = createHmac('sha256', this.signing).update(`${time}.${body}`).digest('hex');
    const answer = await fetch(`${node.http}/api/payments/stripe`, {
      method: 'POST',
      body,
      headers: { 'stripe-signature': `t=${time},v1=${code}` },
      signal: AbortSignal.timeout(20_000),
    });
    return answer.status;
  }

  /** Every event `times` times, in random order, to random nodes. What is refused or lost comes
   * again. So do the events that a node causes meanwhile. */
  async deliver(nodes, times = 3) {
    const waiting = [];
    while (waiting.length + this.events.length > 0) {
      waiting.push(...this.events.splice(0).flatMap((event) => Array(times).fill(event)));
      const [event] = waiting.splice(Math.floor(this.random() * waiting.length), 1);
      const node = nodes[Math.floor(this.random() * nodes.length)];
      const status = await this.send(event, node).catch(() => 0);
      if (status === 200) continue;
      waiting.push(event);
      await sleep(50);
    }
  }
}
