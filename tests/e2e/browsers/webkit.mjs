// A driver for WebKitGTK, through W3C WebDriver. That browser needs a display.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { freePorts, until } from '../lib/cluster.mjs';

const KEYS = { '\n': '\uE007', '←': '\uE012', '↑': '\uE013', '→': '\uE014', '↓': '\uE015' };
const ANSWER_LIMIT_MS = 90_000;
const WITHOUT_DESKTOP = {
  GDK_BACKEND: 'x11',
  GSETTINGS_BACKEND: 'memory',
  GST_PLUGIN_FEATURE_RANK: 'fakeaudiosink:MAX',
  NO_AT_BRIDGE: '1',
  WEBKIT_DISABLE_COMPOSITING_MODE: '1',
};

/** Returns what ends the display, the WebDriver and the browser, even if that hangs. */
async function startPrograms(port, home) {
  const display = [`--server-num=${port}`, '--server-args=-screen 0 1024x768x24'];
  const env = { ...WITHOUT_DESKTOP, PATH: process.env.PATH, HOME: home, TMPDIR: home };
  const command = [...display, 'WebKitWebDriver', `--port=${port}`];
  const group = spawn('xvfb-run', command, { env, stdio: 'ignore', detached: true });
  await once(group, 'spawn');
  const exited = once(group, 'exit');
  const end = () => {
    if (group.exitCode === null && group.signalCode === null) process.kill(-group.pid);
    return exited;
  };
  // A signal to the test does not reach that group.
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));
  process.once('exit', end);
  return end;
}

async function post(url, parameters) {
  const signal = AbortSignal.timeout(ANSWER_LIMIT_MS);
  const answer = await fetch(url, { method: 'POST', body: JSON.stringify(parameters), signal });
  const { value } = await answer.json();
  if (!answer.ok) throw new Error(`WebKit: ${value.error}: ${value.message}`);
  return value;
}

async function newSession(origin) {
  await until('WebKitWebDriver', async () => (await fetch(`${origin}/status`)).json());
  const capabilities = { alwaysMatch: { acceptInsecureCerts: true } };
  const { sessionId } = await post(`${origin}/session`, { capabilities });
  return `${origin}/session/${sessionId}`;
}

function keyboard(text) {
  const stroke = (value) => ['keyDown', 'keyUp'].map((type) => ({ type, value }));
  return { type: 'key', id: 'keys', actions: [...text].flatMap((c) => stroke(KEYS[c] ?? c)) };
}

export async function startWebKit(home) {
  const [port] = await freePorts(1);
  const close = await startPrograms(port, home);
  const session = await newSession(`http://127.0.0.1:${port}`).catch(async (error) => {
    await close();
    throw error;
  });
  return {
    open: (url) => post(`${session}/url`, { url }),
    enterFrame: () => post(`${session}/frame`, { id: 0 }),
    evaluate: (fn, ...args) =>
      post(`${session}/execute/sync`, { script: `return (${fn})(...arguments)`, args }),
    type: (text) => post(`${session}/actions`, { actions: [keyboard(text)] }),
    close,
  };
}
