// A text area for Markdown, with a preview of the page.
import { useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { t } from '../text';

function MarkdownPreview({ text }: { text: string }) {
  const markdown = useLoaded(() => import('./markdown'), 'markdown').value;
  if (!markdown || text.trim() === '') return null;
  const html = { __html: markdown.render(text) };
  return (
    <figure class="markdown-preview">
      <figcaption class="muted small">{t.markdownPreview}</figcaption>
      <div class="markdown" dir="auto" dangerouslySetInnerHTML={html} />
    </figure>
  );
}

interface Props {
  name: string;
  label: string;
  value: string;
  maxLength?: number;
}

export function MarkdownField({ name, label, value, maxLength }: Props) {
  const [typed, setTyped] = useState<string>();
  return (
    <div class="cols">
      <label class="field">
        <span>{label}</span>
        <textarea
          name={name}
          dir="auto"
          rows={7}
          defaultValue={value}
          maxLength={maxLength}
          onInput={(e) => setTyped(e.currentTarget.value)}
        />
      </label>
      <MarkdownPreview text={typed ?? value} />
    </div>
  );
}
