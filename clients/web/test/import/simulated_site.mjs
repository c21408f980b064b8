// The API of one channel as far as an import uses it, with its limits. Conversions take a second.
const OPEN_MAX = 20;
const BULK_MAX = 200;
const PAGE = 100;
const CONVERSION_MS = 1000;
/** Of each video. */
export const DURATION_MS = 60_000;

const refuse = (status, error, more = {}) => [status, { error, message: error, ...more }];
const isOpen = (video) => ['receiving', 'converting'].includes(video.state);

function importOf({ id, source, state, length, offset, draft, pending }) {
  const progress = isOpen({ state }) && { length, offset };
  return { source, broadcast: id, state, draft, pending: [...pending], ...progress };
}

function uploadOf({ id, source, state, length, offset, reason }) {
  return { upload: id, source, state, length, offset, reason, percent: 0, metadata: '' };
}

function pageOf(member, items, query) {
  const from = Number(query.get('after') ?? 0);
  const next = from + PAGE < items.length ? String(from + PAGE) : null;
  return [200, { [member]: items.slice(from, from + PAGE), next }];
}

export class SimulatedSite {
  /** By their ids. */
  videos = new Map();
  collections = new Map();
  /** Such as `PUT /bulk/audience`. */
  requests = [];
  receivedBytes = 0;
  /** It gets each request and its body, and may return a response instead. */
  intercept = () => undefined;
  /** True: the request takes effect, but its response is lost. */
  losesResponse = () => false;
  #lastId = 0;

  videoOf(source) {
    return [...this.videos.values()].find((v) => v.source === source && v.state !== 'refused');
  }

  /** The sources of each collection's videos. */
  get contents() {
    const sourcesOf = (ids) => ids.map((id) => this.videos.get(id).source);
    return [...this.collections.values()].map(({ title, ids }) => [title, sourcesOf(ids)]);
  }

  /** A file's `content` is its text, and its `fault` the code with which reading it fails. */
  host() {
    const respond = async (method, url, body) => {
      const [status, value] = await this.#handle(method, url, body);
      return new Response(status === 204 ? null : JSON.stringify(value), { status });
    };
    const ask = async (method, url, body) => {
      const [status, value] = await this.#handle(method, url, body).catch(() => [0, {}]);
      if (status === 200 || status === 201) return { ok: true, value };
      const { error: code = 'no_answer', message = '', retry_ms } = value;
      return { ok: false, status, code, message, retry_ms, failure: value };
    };
    const sender = {
      network: { fetch: (url, { method, body }) => respond(method, url, body && JSON.parse(body)) },
      transfer: ({ url, headers, body }) =>
        respond('PATCH', url, { offset: Number(headers['Upload-Offset']), piece: body }),
      logIn: () => ({}),
      answers: async () => false,
      origin: () => '',
      failed: async () => undefined,
      list: async () => (await ask('GET', '/api/channels/club/uploads')).value?.uploads ?? [],
      patienceMs: Infinity,
    };
    return { channel: 'club', ask, sender, files: { openPieces, readWhole } };
  }

  async #handle(method, url, body) {
    const { pathname, searchParams: query } = new URL(url, 'http://site');
    const path = pathname.replace('/api/channels/club', '');
    const id = /\d+/.exec(path)?.[0];
    const request = `${method} ${path.replace(/\d+/, 'ID')}`;
    this.requests.push(request);
    this.#convert();
    const response = this.intercept(request, body) ?? (await this.#route(request, id, query, body));
    if (this.losesResponse(request)) throw new Error('no response');
    return response;
  }

  #convert() {
    for (const video of this.videos.values()) {
      if (video.state !== 'converting' || Date.now() < video.receivedMs + CONVERSION_MS) continue;
      video.state = video.bytes.startsWith('noise') ? 'refused' : 'done';
      if (video.state === 'refused') video.reason = 'damaged';
    }
  }

  async #route(request, id, query, body) {
    const video = this.videos.get(id);
    const all = [...this.videos.values()];
    if (body?.broadcasts?.length > BULK_MAX) return refuse(400, 'malformed');
    if (/ \/(uploads|broadcasts)\/ID/.test(request) && !video) return refuse(404, 'not_found');
    if (request.startsWith('PUT /broadcasts/ID/')) {
      if (video.state !== 'done') return refuse(404, 'not_found');
      video.extras[request.split('/').pop()] = await body.text();
      return [200, {}];
    }
    const each = (change) => {
      for (const one of body.broadcasts) change(this.videos.get(one));
      return [200, { done: body.broadcasts, failed: [] }];
    };
    const routes = {
      'GET /imports': () => pageOf('imports', all.filter((v) => !v.reason).map(importOf), query),
      'POST /imports': () => this.#create(body),
      'DELETE /imports/pending': () =>
        each((v) => (v.pending = v.pending.filter((step) => !body.steps.includes(step)))),
      'GET /uploads': () => [
        200,
        { uploads: all.filter((v) => isOpen(v) || v.reason).map(uploadOf) },
      ],
      'GET /uploads/ID': () => [200, uploadOf(video)],
      'PATCH /uploads/ID': () => this.#append(video, body),
      'DELETE /uploads/ID': () => [200, { deleted: isOpen(video) && this.videos.delete(id) }],
      'GET /broadcasts/ID': () => [
        200,
        { has_own_thumbnail: 'thumbnail' in video.extras, duration_ms: DURATION_MS },
      ],
      'GET /broadcasts/ID/captions': () => [
        200,
        { captions: Object.keys(video.extras).map((language) => ({ language })) },
      ],
      'PUT /bulk/audience': () =>
        each((v) => Object.assign(v, { draft: false, audience: body.audience })),
      'POST /bulk/trash': () => each((v) => (v.state = 'trashed')),
      'POST /collections': () => this.#createCollection(body),
      'POST /collections/ID/videos': () => this.#collect(this.collections.get(id), body),
      'GET /broadcasts': () => {
        const { ids } = this.collections.get(query.get('collection'));
        return pageOf(
          'broadcasts',
          ids.map((broadcast) => ({ broadcast })),
          query,
        );
      },
    };
    return routes[request]();
  }

  #create(details) {
    const existing = this.videoOf(details.source);
    if (existing) return refuse(409, 'source_exists', { existing: importOf(existing) });
    if ([...this.videos.values()].filter(isOpen).length >= OPEN_MAX)
      return refuse(403, 'too_many_uploads');
    const id = String(++this.#lastId);
    const start = { id, state: 'receiving', offset: 0, bytes: '', draft: true, extras: {} };
    this.videos.set(id, { ...details, ...start });
    return [201, uploadOf(this.videos.get(id))];
  }

  async #append(video, { offset, piece }) {
    if (offset !== video.offset) return refuse(409, 'offset');
    video.bytes += await piece.text();
    video.offset += piece.size;
    this.receivedBytes += piece.size;
    if (video.offset === video.length)
      Object.assign(video, { state: 'converting', receivedMs: Date.now() });
    return [204];
  }

  #createCollection({ title, source }) {
    const known = [...this.collections.values()].find((one) => one.source === source);
    if (known) return [201, { collection: known.collection }];
    const collection = String(++this.#lastId);
    this.collections.set(collection, { collection, title, source, ids: [] });
    return [201, { collection }];
  }

  #collect(collection, { broadcasts, before }) {
    const ids = collection.ids.filter((id) => !broadcasts.includes(id));
    ids.splice(before ? ids.indexOf(before) : ids.length, 0, ...broadcasts);
    collection.ids = ids;
    return [200, { done: broadcasts, failed: [] }];
  }
}

async function readWhole({ content, fault }) {
  if (fault) throw Object.assign(new Error(fault), { code: fault });
  return new Blob([content]);
}

function openPieces(file) {
  const pieces = { size: file.size, name: file.name, close: () => undefined };
  pieces.read = async (from, to) => {
    try {
      return (await readWhole(file)).slice(from, to);
    } catch (error) {
      pieces.error = error;
      throw error;
    }
  };
  return pieces;
}
