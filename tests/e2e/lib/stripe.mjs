// A stand-in for Stripe's API (docs.stripe.com/api): Checkout, subscriptions, invoices, refunds and signed reports. Like Stripe, it answers
// some requests with errors, and delivers reports late, repeatedly and in any order.
import { createServer } from 'node:http';
import Stripe from 'stripe';
import { sleep } from './cluster.mjs';

const MONTH_S = 30 * 86_400;
const { webhooks } = new Stripe('sk_test_unused');

/** Of "a[b][0]=c" into { a: { b: { 0: 'c' } } }. */
function parse(text) {
  const all = {};
  for (const [name, value] of new URLSearchParams(text)) {
    const path = name.replaceAll(']', '').split('[');
    const last = path.pop();
    path.reduce((o, word) => o[word] ??= {}, all)[last] = value;
  }
  return all;
}

const problem = (type, message, more = {}) => ({ error: { type, message, ...more } });

export class FakeStripe {
  constructor({ key, signing, random }) {
    Object.assign(this, { key, signing, random, events: [], sessions: {}, subscriptions: {}, invoices: {}, charges: {}, answers: new Map(), n: 0, requests: 0, now: 0 });
  }

  async open(port) {
    this.url = `http://127.0.0.1:${port}`;
    this.server = createServer((req, res) => {
      const parts = [];
      req.on('data', (d) => parts.push(d));
      req.on('end', () => this.answer(req, Buffer.concat(parts).toString(), res));
    });
    await new Promise((done) => this.server.listen(port, '127.0.0.1', done));
  }

  close() {
    this.server.closeAllConnections();
    return new Promise((done) => this.server.close(done));
  }

  id(kind) {
    return `${kind}_${String(++this.n).padStart(14, '0')}`;
  }

  answer(req, text, res) {
    const { pathname } = new URL(req.url, this.url);
    const send = (status, body) => res.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    const session = this.sessions[pathname.replace('/pay/', '')];
    if (session && req.method === 'GET') {
      res.writeHead(200, { 'content-type': 'text/html' }).end(`<form method="post"><h1>${session.line_items[0].price_data.product_data.name}</h1><button>Pay</button></form>`);
      return;
    }
    if (session) {
      this.pay(session);
      res.writeHead(303, { location: session.success_url }).end();
      return;
    }
    if (req.headers.authorization !== `Bearer ${this.key}`) return void send(401, problem('invalid_request_error', 'Invalid API Key provided'));
    if (++this.requests % 3 === 1) return void send(429, problem('invalid_request_error', 'Too many requests', { code: 'rate_limit' }));
    const key = req.headers['idempotency-key'];
    const before = this.answers.get(key);
    if (before && before.text !== text) return void send(400, problem('idempotency_error', 'Keys for idempotent requests can only be used with the same parameters'));
    const [status, body] = before?.answer ?? this.run(req.method, pathname, parse(text));
    if (key) this.answers.set(key, { text, answer: [status, body] });
    send(status, body);
  }

  run(method, path, form) {
    if (method === 'POST' && path === '/v1/checkout/sessions') return this.checkout(form);
    if (method === 'POST' && path === '/v1/billing_portal/sessions') {
      const known = Object.values(this.subscriptions).some((s) => s.customer === form.customer);
      return known && form.return_url ? [200, { url: `${this.url}/portal/${form.customer}` }] : [400, problem('invalid_request_error', 'No such customer')];
    }
    const [, kind, id] = /^\/v1\/(subscriptions|invoices|charges)\/(\w+)$/.exec(path) ?? [];
    const found = kind && this[kind][id];
    if (!found) return [404, problem('invalid_request_error', `No such object: '${path}'`, { code: 'resource_missing' })];
    if (method === 'POST') this.update(found, form);
    return [200, found];
  }

  /** Another price is charged at once for the rest of the month. */
  update(sub, form) {
    if (form.cancel_at_period_end) sub.cancel_at_period_end = form.cancel_at_period_end === 'true';
    Object.assign(sub.metadata, form.metadata);
    const change = form.items?.[0]?.price_data;
    if (change?.product === sub.items.data[0].price.product && form.items[0].id === sub.items.data[0].id) {
      const more = Math.max(0, Number(change.unit_amount) - sub.amount);
      sub.amount = Number(change.unit_amount);
      this.invoice(sub, 'subscription_update', more, { start: this.seconds(), end: sub.until });
    }
    this.report('customer.subscription.updated', sub);
  }

  checkout(form) {
    const price = form.line_items?.[0]?.price_data;
    const needed = [form.mode, form.success_url, price?.currency, price?.unit_amount, price?.product_data?.name,
      form.mode === 'payment' || price?.recurring?.interval];
    if (needed.some((x) => !x)) return [400, problem('invalid_request_error', 'Missing required param')];
    const id = this.id('cs_test');
    this.sessions[id] = { ...form, id, object: 'checkout.session' };
    return [200, { id, object: 'checkout.session', url: `${this.url}/pay/${id}` }];
  }

  // --- What happens to money ---

  pay(session) {
    const { currency, unit_amount: amount } = session.line_items[0].price_data;
    if (session.mode === 'payment') {
      const { metadata } = session.payment_intent_data;
      const total = Number(amount) * Number(session.line_items[0].quantity);
      const charge = this.charge(total, { metadata, invoice: null });
      this.report('checkout.session.completed', { id: session.id, mode: 'payment', payment_status: 'paid', currency, amount_total: total,
        payment_intent: charge.payment_intent, metadata: session.metadata ?? {} });
      return;
    }
    const id = this.id('sub');
    this.subscriptions[id] = { id, object: 'subscription', status: 'active', metadata: session.subscription_data.metadata, cancel_at_period_end: false,
      ended_at: null, currency, amount: Number(amount), until: this.seconds(), customer: this.id('cus'),
      items: { data: [{ id: this.id('si'), price: { currency, product: this.id('prod') } }] } };
    this.report('checkout.session.completed', { id: session.id, mode: 'subscription', payment_status: 'paid', subscription: id, metadata: {} });
    this.renew(id, 'subscription_create');
  }

  /** Later reports have later times. */
  seconds() {
    this.now = Math.max(this.now + 1, Math.floor(Date.now() / 1000));
    return this.now;
  }

  charge(amount, more) {
    const id = this.id('ch');
    this.charges[id] = { id, object: 'charge', amount, amount_refunded: 0, refunded: false, metadata: {}, payment_intent: this.id('pi'), ...more };
    return this.charges[id];
  }

  renew(id, reason = 'subscription_cycle') {
    const sub = this.subscriptions[id];
    const start = sub.until;
    sub.until += MONTH_S;
    return this.invoice(sub, reason, sub.amount, { start, end: sub.until });
  }

  invoice(sub, reason, amount, period) {
    const { id } = sub;
    const invoice = { id: this.id('in'), object: 'invoice', amount_paid: amount, currency: sub.currency, billing_reason: reason, lines: { data: [{ period }] } };
    const details = { metadata: { ...sub.metadata } };
    // The place of these depends on the version of the API.
    if (this.n % 2 === 0) Object.assign(invoice, { subscription: id, subscription_details: details });
    else invoice.parent = { subscription_details: { ...details, subscription: id } };
    invoice.charge = this.charge(amount, { invoice: invoice.id }).id;
    this.invoices[invoice.id] = invoice;
    this.report('invoice.paid', invoice);
    return invoice;
  }

  /** A renewal that could not be charged. */
  fail(id) {
    const { until, metadata } = this.subscriptions[id];
    this.report('invoice.payment_failed', { id: this.id('in'), created: until, subscription: id, subscription_details: { metadata } });
  }

  /** Without an amount: the rest. As in versions from 2025 on, the report does not name the invoice. */
  refund(invoice, amount) {
    const charge = this.charges[invoice.charge];
    charge.amount_refunded = amount ? charge.amount_refunded + amount : charge.amount;
    charge.refunded = charge.amount_refunded === charge.amount;
    this.report('charge.refunded', { ...charge, invoice: undefined });
  }

  dispute(invoice, status = 'needs_response') {
    const dispute = { id: this.id('dp'), object: 'dispute', charge: invoice.charge, amount: invoice.amount_paid, status };
    this.report('charge.dispute.created', dispute);
    if (status === 'needs_response') this.report('charge.dispute.funds_withdrawn', dispute);
    return dispute;
  }

  win(dispute) {
    this.report('charge.dispute.funds_reinstated', { ...dispute, status: 'won' });
  }

  end(id) {
    Object.assign(this.subscriptions[id], { status: 'canceled', ended_at: this.seconds() });
    this.report('customer.subscription.deleted', this.subscriptions[id]);
  }

  report(type, object) {
    this.events.push({ id: this.id('evt'), object: 'event', api_version: '2024-06-20', created: this.seconds(), type, livemode: false,
      data: { object: structuredClone(object) } });
  }

  // --- Delivery ---

  async send(event, node) {
    const payload = JSON.stringify(event);
    const signature = webhooks.generateTestHeaderString({ payload, secret: this.signing });
    const answer = await fetch(`${node.http}/api/payments/stripe`, { method: 'POST', body: payload, headers: { 'stripe-signature': signature },
      signal: AbortSignal.timeout(20_000) });
    return answer.status;
  }

  /** Every report `times` times, in random order, to random nodes. What is refused or lost comes again. */
  async deliver(nodes, times = 3) {
    const waiting = this.events.splice(0).flatMap((event) => Array.from({ length: times }, () => event));
    while (waiting.length > 0) {
      const [event] = waiting.splice(Math.floor(this.random() * waiting.length), 1);
      const node = nodes[Math.floor(this.random() * nodes.length)];
      const status = await this.send(event, node).catch(() => 0);
      if (status === 200) continue;
      waiting.push(event);
      await sleep(50);
    }
  }
}
