// Collects the answers and chat messages that a test file gets, and compares them with the OpenAPI
// and AsyncAPI documents when it exits. The check therefore delays no request, and no retry hides a
// mismatch.
// With WEIR_E2E_MISMATCHES=FILE, mismatches are appended to that file, and fail nothing.
import { appendFileSync } from 'node:fs';
import { ChatDescription } from './chat_description.mjs';
import { Description } from './description.mjs';

const BYTES_MAX = 32 << 20;
const file = process.argv[1] ?? '';
const answers = new Map();
const chatMessages = new Map();
let bytes = 0;
let program;
let isChecked = file.endsWith('.test.mjs');

/** Other versions give other answers, also through the nodes of this one. */
export function observeProgram(started, built) {
  program = built;
  isChecked &&= started === built;
}

export function observe(answer) {
  const { method, path, status, type, text } = answer;
  const isOfProxy = status >= 400 && type === 'text/html';
  if (!isChecked || isOfProxy || bytes > BYTES_MAX) return;
  const kept = type === 'application/json' ? String(text) : String(text.slice(0, 1));
  const key = status + `${method} ${path} ${type} ${kept}`.replace(/\d+/g, '0');
  if (answers.has(key)) return;
  bytes += key.length;
  answers.set(key, { ...answer, method: method.toUpperCase(), text: kept });
}

/** Messages that differ only in their numbers, nonces and texts count once. */
export function observeChat(text) {
  if (!isChecked || bytes > BYTES_MAX) return;
  const key = text.replace(/"(nonce|text)":"[^"\\]*"/g, '$1').replace(/\d+/g, '0');
  if (chatMessages.has(key)) return;
  bytes += text.length;
  chatMessages.set(key, text);
}

/** Like fetch. The answer is observed when the test reads it as text or JSON. */
export async function observedFetch(origin, path, options) {
  const response = await fetch(origin + path, options);
  if (response.redirected) return response;
  const { status, headers } = response;
  const method = options?.method ?? 'GET';
  response.text = async () => {
    const text = await Response.prototype.text.call(response);
    observe({ method, path, status, type: headers.get('content-type'), text });
    return text;
  };
  response.json = async () => JSON.parse(await response.text());
  return response;
}

function mismatchesOf(observed, Document) {
  if (observed.size === 0) return [];
  const document = new Document(program);
  return [...observed.values()].flatMap((one) => document.mismatches(one));
}

/** An exception during the exit would leave the exit code at 0. */
function findMismatches() {
  try {
    return new Set([
      ...mismatchesOf(answers, Description),
      ...mismatchesOf(chatMessages, ChatDescription),
    ]);
  } catch (error) {
    return new Set([`the comparison has failed: ${error.message}`]);
  }
}

process.on('exit', () => {
  if (!isChecked || !program) return;
  const found = findMismatches();
  if (found.size === 0) return;
  const lines = [...found].map((mismatch) => `${mismatch}\t${file}\n`).join('');
  if (process.env.WEIR_E2E_MISMATCHES) {
    appendFileSync(process.env.WEIR_E2E_MISMATCHES, lines);
    return;
  }
  console.error(`These answers differ from /api/openapi.json or /api/asyncapi.json:\n${lines}`);
  process.exitCode = 1;
});
