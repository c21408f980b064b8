// A speech server with OpenAI's route POST /v1/audio/transcriptions, and PocketSphinx behind it.
// Like whisper.cpp's server, it handles one request at a time.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { recognise } from './pocketsphinx.mjs';
import { BYTES_PER_SECOND, samplesOf } from './wav.mjs';

const ROUTE = '/v1/audio/transcriptions';
const FILE_BYTES_MAX = 25e6;

const refusal = (status, message) => ({
  status,
  body: JSON.stringify({ error: { message, type: 'invalid_request_error', code: null } }),
});

/** Throws for a request that the interface does not allow. */
async function parseForm(incoming) {
  const headers = { 'content-type': incoming.headers['content-type'] };
  const form = await new Response(await buffer(incoming), { headers }).formData();
  const { file, ...fields } = Object.fromEntries(form);
  if (!file?.name?.endsWith('.wav') || file.size > FILE_BYTES_MAX) throw new Error('Invalid file');
  if (!fields.model) throw new Error('you must provide a model parameter');
  if (!/^[a-z]{2}$/.test(fields.language ?? 'en')) throw new Error('language must be ISO-639-1');
  const wav = Buffer.from(await file.arrayBuffer());
  return { fields, wav, seconds: samplesOf(wav).length / BYTES_PER_SECOND };
}

/** Whisper begins each segment with a blank. */
function transcription(request, segments) {
  const { text, seconds: duration } = request;
  if (request.fields.response_format !== 'verbose_json') return { text };
  const described = segments.map((segment, id) => ({
    id,
    seek: 0,
    tokens: [],
    temperature: 0,
    avg_logprob: -0.3,
    compression_ratio: 1.2,
    no_speech_prob: 0.01,
    ...segment,
    text: ` ${segment.text}`,
  }));
  return { task: 'transcribe', language: 'english', duration, text, segments: described };
}

class SpeechServer {
  /**
   * Valid requests in the order of their arrival: `{fields, headers, wav, seconds, arrivedAt}`.
   * They later get `startedAt`, `endedAt` and `text`. Times are those of Date.now().
   */
  requests = [];
  /**
   * Gets a request. It returns a text, segments `[{start, end, text}]`, a response
   * `{status, body, type}`, or a promise of those. Without a result, PocketSphinx listens.
   */
  script = null;
  #http = createServer((incoming, response) => this.#serve(incoming, response));
  #key;
  #queue = Promise.resolve();
  #hanging = null;

  async listen({ key, port = 0 }) {
    this.#key = key;
    await once(this.#http.listen(port, '127.0.0.1'), 'listening');
    this.port = this.#http.address().port;
    this.url = `http://127.0.0.1:${this.port}`;
    return this;
  }

  /** It still accepts requests, but starts none until `resume`. */
  hang() {
    this.#hanging ??= Promise.withResolvers();
  }

  resume() {
    this.#hanging?.resolve();
    this.#hanging = null;
  }

  async close() {
    const closed = new Promise((done) => this.#http.close(done));
    this.#http.closeAllConnections();
    await closed;
    this.resume();
  }

  async #serve(incoming, response) {
    const { status, body, type = 'application/json' } = await this.#answer(incoming, response);
    response.writeHead(status, { 'content-type': type }).end(body);
  }

  async #answer(incoming, response) {
    const { method, url, headers } = incoming;
    if (method !== 'POST' || url !== ROUTE) return refusal(404, `Invalid URL (${method} ${url})`);
    if (this.#key && headers.authorization !== `Bearer ${this.#key}`) {
      return refusal(401, `Incorrect API key provided: ${headers.authorization?.slice(7)}`);
    }
    let request;
    try {
      request = { ...(await parseForm(incoming)), headers, arrivedAt: Date.now() };
    } catch (error) {
      return refusal(400, error.message);
    }
    this.requests.push(request);
    this.#queue = this.#queue.then(() => this.#handle(request, response));
    return this.#queue;
  }

  async #handle(request, response) {
    await this.#hanging?.promise;
    if (response.destroyed) return refusal(499, 'client disconnected');
    request.startedAt = Date.now();
    let result = (await this.script?.(request)) ?? (await recognise(samplesOf(request.wav)));
    request.endedAt = Date.now();
    if (typeof result === 'string') result = [{ start: 0, end: request.seconds, text: result }];
    if (!Array.isArray(result)) return result;
    request.text = result.map(({ text }) => text).join(' ');
    return { status: 200, body: JSON.stringify(transcription(request, result)) };
  }
}

/** With `key`, it demands that bearer token. `port` is for a server that returns. */
export const startSpeechServer = (options = {}) => new SpeechServer().listen(options);
