// Why something did not work: in the page's language where it is known, else as the node says.
import { readsEnglish, t } from '../text';
import { Icon } from './icon';

export interface Why { status: number; code: string; message: string }

export function explain(why: Why): string {
  const [subject] = why.message.split(':');
  const general = readsEnglish() ? undefined : t.apiErrors[why.code] ?? t.chatErrors[why.code];
  return t.problemsAbout[`${why.code} ${subject}`] ?? t.problems[why.code] ?? t.refusals[why.code] ?? general ?? (why.message.charAt(0).toUpperCase() + why.message.slice(1) || t.problems.no_answer!);
}

export function Problem({ why }: { why: Why }) {
  return <p class="note err" role="alert"><Icon name="warn" /><span>{explain(why)}</span></p>;
}
