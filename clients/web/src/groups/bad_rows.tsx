// What is wrong with a list of users. The node reads it, and reports all bad rows.
import type { BadRow } from '../net/api';
import { t } from '../text';

export function BadRows({ rows = [] }: { rows?: BadRow[] }) {
  if (rows.length === 0) return null;
  return (
    <div role="alert">
      <ul class="list small">
        {rows.map(({ line, text, problem }, i) => (
          <li key={i}>
            <span class="muted">{t.rowLine(line)}</span>
            <span class="grow">
              <strong>
                <bdi>{text}</bdi>
              </strong>
              <br />
              {t.rowProblems[problem]}
            </span>
          </li>
        ))}
      </ul>
    </div>
  );
}
