// Logs in 20 times a second, in a thread of its own so that it does not delay the viewers' requests.
import { Agent, request } from 'node:https';
import { parentPort, workerData } from 'node:worker_threads';
import { sleep } from '../../tests/e2e/lib/cluster.mjs';

const { url, names, password, end } = workerData;
const agent = new Agent({ keepAlive: true, rejectUnauthorized: false });
const logIn = (name) =>
  new Promise((done, fail) => {
    request(`${url}/api/login`, { agent, method: 'POST', headers: { origin: url } }, (res) => {
      res.resume();
      res.on('end', () => done(res.statusCode === 200));
    })
      .on('error', fail)
      .end(JSON.stringify({ name, password }));
  });
const all = [];
while (Date.now() < end) {
  all.push(logIn(names[all.length % names.length]));
  await sleep(50);
}
parentPort.postMessage((await Promise.all(all)).filter(Boolean).length);
agent.destroy();
