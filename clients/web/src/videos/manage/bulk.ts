// Changes many videos, in requests of the size that a node accepts.
import { askUnchecked, type BulkResult, type Result } from '../../net/api';
import { explain, type Why } from '../../parts/problem';
import { t } from '../../text';

const BULK_MAX = 200;
const NAMED_MAX = 5;
const NO_ROUTE = [404, 405];

export interface Named {
  broadcast: string;
  title: string;
}

export interface BulkRequest {
  method: 'PUT' | 'POST' | 'DELETE';
  path: string;
  body?: object;
  /** The same change of one video, for a node of 0.4. */
  single?: (id: string) => Promise<Result<object>>;
}

export interface Outcome extends BulkResult {
  /** A whole request has failed, and the remaining videos were not tried. */
  refusal?: Why;
}

async function changeEach(
  ids: string[],
  single: NonNullable<BulkRequest['single']>,
): Promise<Outcome> {
  const done: string[] = [];
  for (const id of ids) {
    const answer = await single(id);
    if (!answer.ok) return { done, failed: [], refusal: answer };
    done.push(id);
  }
  return { done, failed: [] };
}

async function changePart(broadcasts: string[], request: BulkRequest): Promise<Outcome> {
  const { method, path, body, single } = request;
  const answer = await askUnchecked<BulkResult>(method, path, { ...body, broadcasts });
  if (answer.ok) return answer.value;
  if (single && NO_ROUTE.includes(answer.status)) return changeEach(broadcasts, single);
  return { done: [], failed: [], refusal: answer };
}

function failureOf(videos: Named[], { done, failed, refusal }: Outcome): Why | undefined {
  if (!refusal && failed.length === 0) return undefined;
  if (refusal && done.length === 0) return refusal;
  const reasons = failed.slice(0, NAMED_MAX).map(({ broadcast, error, message }) => {
    const title = videos.find((video) => video.broadcast === broadcast)?.title || broadcast;
    return `${title}: ${t.bulkErrors[error] ?? message}`;
  });
  if (refusal) reasons.push(explain(refusal));
  return {
    status: 0,
    code: '',
    message: [t.bulkPartly(done.length, videos.length), ...reasons].join(' '),
  };
}

/** It succeeds only if all videos were changed. `changed` gets those that were, in any case. */
export async function changeVideos(
  videos: Named[],
  request: BulkRequest,
  changed?: (ids: string[]) => void,
): Promise<Result<Outcome>> {
  const ids = videos.map((video) => video.broadcast);
  let all: Outcome = { done: [], failed: [] };
  for (let from = 0; from < ids.length && !all.refusal; from += BULK_MAX) {
    const part = await changePart(ids.slice(from, from + BULK_MAX), request);
    all = {
      ...all,
      ...part,
      done: [...all.done, ...part.done],
      failed: [...all.failed, ...part.failed],
    };
  }
  changed?.(all.done);
  const failure = failureOf(videos, all);
  return failure ? { ...failure, ok: false } : { ok: true, value: all };
}

/** What the dialog of each bulk action gets. */
export interface BulkProps<T = Named> {
  channel: string;
  videos: T[];
  changed: (ids: string[]) => void;
  close: () => void;
}
