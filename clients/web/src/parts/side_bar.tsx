// A screen of many pages. Its sections are in a side bar, which is a list behind a button on
// phones. The pages of the open section are links above the content.
import type { ComponentChildren } from 'preact';
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { useTitle } from '../app/hooks';
import { FormGroup } from './form_group';
import { Icon } from './icon';
import type { IconName } from './icons';
import '../style/side_bar.css';

export interface Page {
  /** The last part of its URL. */
  id: string;
  title: string;
  content: ComponentChildren;
  /** The site does not use this feature: the page has no link, but its URL works. */
  isUnused?: boolean;
}

export interface Section {
  title: string;
  /** Replaces the title in the side bar. */
  label?: ComponentChildren;
  icon: IconName;
  pages: Page[];
}

interface Props {
  title: string;
  /** The URL of a page, without its id. */
  base: string;
  sections: Section[];
  /** An unknown id opens the first page. */
  chosen: string;
  /** Above the sections. */
  subject?: ComponentChildren;
  /** Beside the heading. */
  actions?: ComponentChildren;
  /** Above the content. */
  notes?: ComponentChildren;
}

function listed(sections: Section[], chosen: string): Section[] {
  const isListed = (page: Page) => !page.isUnused || page.id === chosen;
  return sections
    .map((section) => ({ ...section, pages: section.pages.filter(isListed) }))
    .filter((section) => section.pages.length > 0);
}

interface LinkProps {
  base: string;
  section: Section;
  current: Page;
}

function SectionLink({ base, section, current }: LinkProps) {
  const { pages } = section;
  return (
    <a
      href={`${base}/${pages[0]!.id}`}
      aria-current={pages.includes(current) ? 'true' : undefined}
      data-pages={pages.map((page) => page.id).join(' ')}
    >
      <Icon name={section.icon} />
      <span>
        {section.label ?? section.title}
        {pages.length > 1 && <small>{pages.map((page) => page.title).join(' · ')}</small>}
      </span>
    </a>
  );
}

function PageLinks({ base, section, current }: LinkProps) {
  if (section.pages.length < 2) return null;
  return (
    <nav class="page-links" aria-label={section.title}>
      {section.pages.map(({ id, title }) => (
        <a
          key={id}
          class="chip"
          href={`${base}/${id}`}
          aria-current={id === current.id ? 'page' : undefined}
        >
          {title}
        </a>
      ))}
    </nav>
  );
}

export function SideBarScreen({ title, base, sections, chosen, subject, actions, notes }: Props) {
  const listId = useId();
  const toggle = useRef<HTMLButtonElement>(null);
  const [isOpen, setOpen] = useState(false);
  const shown = listed(sections, chosen);
  const pages = shown.flatMap((section) => section.pages);
  const page = pages.find(({ id }) => id === chosen) ?? pages[0]!;
  const section = shown.find((each) => each.pages.includes(page))!;
  useTitle(`${page.title} · ${title}`);
  useLayoutEffect(() => setOpen(false), [page.id]);
  const closeList = () => {
    if (isOpen) toggle.current?.focus();
    setOpen(false);
  };
  return (
    <main class="page with-side-bar" id="main" tabIndex={-1}>
      <nav class="side-bar" aria-label={title}>
        <strong class="wide">{title}</strong>
        <button
          ref={toggle}
          type="button"
          class="btn"
          aria-expanded={isOpen}
          aria-controls={listId}
          onClick={() => setOpen(!isOpen)}
        >
          <Icon name={isOpen ? 'x' : 'sections'} />
          {title}
        </button>
        {subject}
        <ul id={listId} onClick={closeList}>
          {shown.map((each) => (
            <li key={each.title}>
              <SectionLink base={base} section={each} current={page} />
            </li>
          ))}
        </ul>
      </nav>
      <div class="stack wide-gap">
        <div class="row wrap">
          <h1>{section.title}</h1>
          {actions}
        </div>
        <PageLinks base={base} section={section} current={page} />
        {notes}
        <div key={`${base}/${page.id}`} class="panel" data-page={page.id}>
          <FormGroup>{page.content}</FormGroup>
        </div>
      </div>
    </main>
  );
}

/** Takes the place of such a screen while it loads, or if the user has no pages there. */
export function PlainScreen({ title, children }: { title: string; children: ComponentChildren }) {
  useTitle(title);
  return (
    <main class="page" id="main" tabIndex={-1}>
      <h1>{title}</h1>
      {children}
    </main>
  );
}
