// A section of a screen, with a heading.
import type { ComponentChildren } from 'preact';

interface ShelfProps {
  title: string;
  /** Beside the title. */
  tools?: ComponentChildren;
  children: ComponentChildren;
}

export function Shelf({ title, tools, children }: ShelfProps) {
  return (
    <section aria-label={title}>
      <div class="head">
        <h2>{title}</h2>
        {tools}
      </div>
      {children}
    </section>
  );
}
