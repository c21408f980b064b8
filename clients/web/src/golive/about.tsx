// Title, category, language, tags and description of a channel.
import { useId } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { languageName } from '../app/format';
import { toast } from '../app/toast';
import { categories, site, type Channel } from '../net/api';
import { Field } from '../parts/field';
import { Form, type Values } from '../parts/form';
import { t } from '../text';

const LANGUAGES = ['ar', 'cs', 'da', 'de', 'el', 'en', 'es', 'fa', 'fi', 'fr', 'he', 'hi', 'hu', 'id', 'is', 'it', 'ja', 'ko', 'nl', 'no', 'pl', 'pt', 'ro', 'ru', 'sv',
  'th', 'tr', 'uk', 'vi', 'zh'];

/** "Calm, no spoilers" as a list; Arabic, Chinese and Japanese commas count, too. */
export function tagsOf(text: string): string[] {
  return [...new Set(text.split(/[,،、，\n]/).map((x) => x.replace(/^\s*#/, '').trim()).filter((x) => x !== ''))];
}

/** The present category may have left the site's list. */
function ListedCategory({ listed, present }: { listed: string[]; present: string }) {
  const id = useId();
  return (
    <div class="field">
      <label for={id}>{t.category}</label>
      <select id={id} name="category">
        {[...new Set(['', ...listed, present])].map((c) => <option key={c} value={c} selected={c === present}>{c || t.noLanguage}</option>)}
      </select>
    </div>
  );
}

export function About({ channel }: { channel: Channel }) {
  const id = useId();
  const live = useLoaded(categories, 'categories').value ?? [];
  const policy = useLoaded(site, 'site').value;
  const listed = policy?.categories ?? [];
  const known = [...new Set([...listed, ...live.map((c) => c.name)])];
  const languages = LANGUAGES.includes(channel.language) || channel.language === '' ? LANGUAGES : [channel.language, ...LANGUAGES];
  const prepare = (v: Values) => ({ title: '', category: '', language: '', description: '', ...v, tags: tagsOf(String(v.tags ?? '')) });
  return (
    <div class="box stack">
      <h2>{t.whatItIs}</h2>
      <Form path={`/api/channels/${channel.name}`} button={t.save} isPatch prepare={prepare} done={() => toast(t.savedForAll)}>
        <Field label={t.title} name="title" maxLength={140} dir="auto" defaultValue={channel.title} />
        <div class="cols narrow">
          {policy?.categories_fixed ? <ListedCategory listed={listed} present={channel.category} />
            : <Field label={t.category} name="category" dir="auto" list={id} maxLength={64} defaultValue={channel.category} />}
          <label class="field">{t.language}
            <select name="language" defaultValue={channel.language}>
              <option value="">{t.noLanguage}</option>
              {languages.map((l) => <option key={l} value={l} selected={l === channel.language}>{languageName(l)}</option>)}
            </select>
          </label>
        </div>
        <datalist id={id}>{known.map((c) => <option key={c} value={c} />)}</datalist>
        <Field label={t.tags} hint={t.tagsHint} name="tags" dir="auto" defaultValue={channel.tags.join(', ')} />
        <label class="field">{t.description}<textarea name="description" rows={3} maxLength={1000} dir="auto" defaultValue={channel.description} /></label>
      </Form>
    </div>
  );
}
