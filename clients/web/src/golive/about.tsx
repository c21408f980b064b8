// Title, category, language, tags and description of a channel.
import { useId } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { toast } from '../app/toast';
import { categories, site, type Channel } from '../net/api';
import { Field, SelectField, TextField } from '../parts/field';
import { Form, type Values } from '../parts/form';
import { LanguageField } from '../parts/language_field';
import { later } from '../parts/later';
import { t } from '../text';

const TitleNote = later(
  async () => (await import('../schedule/title_note')).TitleNote,
  () => null,
);

/** "Calm, no spoilers" as a list; Arabic, Chinese and Japanese commas count, too. */
export function tagsOf(text: string): string[] {
  return [
    ...new Set(
      text
        .split(/[,،、，\n]/)
        .map((x) => x.replace(/^\s*#/, '').trim())
        .filter((x) => x !== ''),
    ),
  ];
}

/** The present category may have left the site's list. */
function ListedCategory({ listed, present }: { listed: string[]; present: string }) {
  const options = [...new Set(['', ...listed, present])].map(
    (c) => [c, c || t.noLanguage] as const,
  );
  return (
    <SelectField label={t.category} name="category" options={options} defaultValue={present} />
  );
}

interface Props {
  channel: Channel;
  saved(): void;
  /** The dialog has the heading. */
  isInDialog?: boolean;
}

export function About({ channel, saved, isInDialog }: Props) {
  const id = useId();
  const live = useLoaded(categories, 'categories').value ?? [];
  const policy = useLoaded(site, 'site').value;
  const listed = policy?.categories ?? [];
  const known = [...new Set([...listed, ...live.map((c) => c.name)])];
  const prepare = (v: Values) => ({
    title: '',
    category: '',
    language: '',
    description: '',
    ...v,
    tags: tagsOf(String(v.tags ?? '')),
  });
  return (
    <div class="box stack about-broadcast">
      {!isInDialog && <h2>{t.whatItIs}</h2>}
      <TitleNote channel={channel.name} />
      <Form
        path={`/api/channels/${channel.name}`}
        button={t.save}
        isPatch
        prepare={prepare}
        done={() => {
          toast(t.savedForAll);
          saved();
        }}
      >
        <Field
          label={t.title}
          name="title"
          maxLength={140}
          dir="auto"
          defaultValue={channel.title}
        />
        <div class="cols narrow">
          {policy?.categories_fixed ? (
            <ListedCategory listed={listed} present={channel.category} />
          ) : (
            <Field
              label={t.category}
              name="category"
              dir="auto"
              list={id}
              maxLength={64}
              defaultValue={channel.category}
            />
          )}
          <LanguageField
            label={t.language}
            name="language"
            none={t.noLanguage}
            defaultValue={channel.language}
          />
        </div>
        <datalist id={id}>
          {known.map((c) => (
            <option key={c} value={c} />
          ))}
        </datalist>
        <Field
          label={t.tags}
          hint={t.tagsHint}
          name="tags"
          dir="auto"
          defaultValue={channel.tags.join(', ')}
        />
        <TextField
          label={t.description}
          name="description"
          rows={3}
          maxLength={1000}
          defaultValue={channel.description}
        />
      </Form>
    </div>
  );
}
