// Shapes where cards will be. Many screens show them, but need none of the cards' code.
import { t } from '../text';

export function CardsLoading({ n = 8 }: { n?: number }) {
  return (
    <div class="cards" role="status" aria-busy="true" aria-label={t.loading}>
      {Array.from({ length: n }, (_, i) => (
        <article key={i} class="card">
          <div class="pic bed-pic" />
          <div class="text">
            <span class="peb s bed-pic" />
            <div class="grow stack">
              <span class="bed" />
              <span class="bed half" />
              <span class="bed half" />
            </div>
          </div>
        </article>
      ))}
    </div>
  );
}
