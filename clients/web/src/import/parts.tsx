// What several steps of the import show.
import type { ComponentChildren } from 'preact';
import type { Result } from '../net/api';
import { NoAnswer } from '../parts/empty';
import { Icon } from '../parts/icon';
import { List } from '../parts/list';
import { Problem } from '../parts/problem';
import { useSlices } from '../parts/use_list';
import { t } from '../text';
import type { Archive } from './read';
import { problemText } from './wording';

const PROBLEMS_AT_ONCE = 5;

export function Note({
  isWarning,
  children,
}: {
  isWarning?: boolean;
  children: ComponentChildren;
}) {
  return (
    <p class={isWarning ? 'note warn' : 'note'}>
      <Icon name={isWarning ? 'warn' : 'info'} />
      <span>{children}</span>
    </p>
  );
}

export function Remarks({ texts }: { texts: string[] }) {
  return (
    <>
      {texts.map((text, i) => (
        <p key={i} class="small">
          {text}
        </p>
      ))}
    </>
  );
}

export function ExportProblems({ problems }: Pick<Archive, 'problems'>) {
  return (
    <List list={useSlices('import problems', problems, PROBLEMS_AT_ONCE)} empty={null}>
      {(shown) =>
        shown.map((problem, i) => (
          <Note key={i} isWarning>
            {problemText(problem)}
          </Note>
        ))
      }
    </List>
  );
}

/** In the place of what a step needs from the site. */
export function Unavailable({ answer, again }: { answer?: Result<object>; again: () => void }) {
  if (!answer || answer.ok) return <p class="muted">{t.loading}</p>;
  if (answer.code === 'no_answer') return <NoAnswer again={again} />;
  return (
    <>
      <Problem why={answer} />
      <button type="button" class="btn list-more" onClick={again}>
        {t.tryNow}
      </button>
    </>
  );
}
