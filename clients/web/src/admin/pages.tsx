// A list of the API in pages.
import { useState } from 'preact/hooks';
import { t } from '../text';

const PAGE = 50;

export function usePages() {
  const [starts, set] = useState<string[]>([]);
  const after = starts[starts.length - 1];
  const query = String(new URLSearchParams({ limit: String(PAGE), ...(after && { after }) }));
  return { starts, set, query };
}

export function Pages({
  pages: { starts, set },
  next,
}: {
  pages: ReturnType<typeof usePages>;
  next: string | null | undefined;
}) {
  return (
    <p class="row">
      {starts.length > 0 && (
        <button type="button" class="btn" onClick={() => set(starts.slice(0, -1))}>
          {t.previous}
        </button>
      )}
      {next && (
        <button type="button" class="btn" onClick={() => set([...starts, next])}>
          {t.next}
        </button>
      )}
    </p>
  );
}
