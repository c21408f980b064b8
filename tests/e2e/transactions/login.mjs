// A client that logs in with SCRAM-SHA-256 (RFC 5802) on each of its connections.
import assert from 'node:assert/strict';
import { createHash, createHmac, pbkdf2Sync, randomUUID } from 'node:crypto';
import { Client } from './client.mjs';
import { ask, connectTo } from './wire.mjs';

const hmac = (key, text) => createHmac('sha256', key).update(text).digest();

async function authenticate(socket, message) {
  const response = await ask(socket, 'SaslAuthenticate', 1, { auth_bytes: message });
  assert.equal(response.error_code, 0, response.error_message);
  return String(response.auth_bytes);
}

export class LoggedInClient extends Client {
  constructor(cluster, user, password) {
    super(cluster);
    Object.assign(this, { user, password });
  }

  async logIn(socket) {
    await ask(socket, 'SaslHandshake', 1, { mechanism: 'SCRAM-SHA-256' });
    const clientFirst = `n=${this.user},r=${randomUUID()}`;
    const serverFirst = await authenticate(socket, `n,,${clientFirst}`);
    const [, nonce, salt, rounds] = /^r=(.*),s=(.*),i=(\d+)/.exec(serverFirst);
    const saltBytes = Buffer.from(salt, 'base64');
    const saltedPassword = pbkdf2Sync(this.password, saltBytes, Number(rounds), 32, 'sha256');
    const clientKey = hmac(saltedPassword, 'Client Key');
    const storedKey = createHash('sha256').update(clientKey).digest();
    const clientFinal = `c=biws,r=${nonce}`;
    const signature = hmac(storedKey, `${clientFirst},${serverFirst},${clientFinal}`);
    const proof = clientKey.map((byte, i) => byte ^ signature[i]);
    await authenticate(socket, `${clientFinal},p=${proof.toString('base64')}`);
  }

  async once(port, ...request) {
    const socket = await connectTo(port);
    try {
      await this.logIn(socket);
      return await ask(socket, ...request);
    } finally {
      socket.destroy();
    }
  }
}
