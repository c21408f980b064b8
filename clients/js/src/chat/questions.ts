// Requests whose answers somebody waits for, by nonce.
import { newNonce } from '../net/nonce.js';
import type { Refusal } from './answers.js';

export type Outcome<T> = { ok: true; value: T } | ({ ok: false } & Refusal);

const PATIENCE_MS = 20_000;
const LOST = { ok: false, code: 'no_connection', message: 'no connection' } as const;

export class Questions {
  private readonly open = new Map<string, (outcome: Outcome<unknown>) => void>();

  constructor(private readonly tell: (command: object) => void) {}

  ask<T>(command: object, nonce = newNonce()): Promise<Outcome<T>> {
    return new Promise((done) => {
      const timer = setTimeout(() => this.open.get(nonce)?.(LOST), PATIENCE_MS);
      this.open.set(nonce, (outcome) => {
        clearTimeout(timer);
        this.open.delete(nonce);
        done(outcome as Outcome<T>);
      });
      this.tell({ ...command, nonce });
    });
  }

  has(nonce: string): boolean {
    return this.open.has(nonce);
  }

  /** False: it answers no question. Messages carry the nonces of their authors. */
  answer(a: { type: string; nonce?: string }): boolean {
    const done = a.type === 'message' ? undefined : this.open.get(a.nonce ?? '');
    done?.(a.type === 'error' ? { ...LOST, ...a } : { ok: true, value: a });
    return done !== undefined;
  }

  giveUp(): void {
    this.open.forEach((done) => done(LOST));
  }
}
