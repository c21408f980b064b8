// An address that is none.
import { useTitle } from '../app/hooks';
import { Empty } from '../parts/empty';
import { t } from '../text';

export default function Lost() {
  useTitle(t.lost);
  return (
    <main class="page" id="main" tabIndex={-1}>
      <Empty title={t.lost} level={1}>
        <p>{t.lostText}</p>
        <a class="btn main" href="/">
          {t.allLive}
        </a>
      </Empty>
    </main>
  );
}
