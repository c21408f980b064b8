// Pieces of Markdown, in the layout that tools/tidy checks. Each block ends with a line feed.
import type { Output } from './project.mts';

export const code = (text: string) => `\`${text}\``;

/** Escapes what Markdown would take for markup, outside of `code`. */
export function escaped(text: string): string {
  return text.replace(/`[^`]*`|[*<]/g, (found) => (found.length === 1 ? `\\${found}` : found));
}

export const sentence = (text: string) =>
  text.replace(/^(?!\w+:\/\/)[a-z]/, (first) => first.toUpperCase()).replace(/(?<![.?])$/, '.');

/** A line never begins with a word that would start a list, a heading or a quotation. */
function wrapped(text: string, columns: number): string[] {
  const line = new RegExp(`\\S.{0,${columns - 1}}(?= (?!([-+*>#]|\\d+[.)])( |$))|$)|\\S+`, 'g');
  return text.match(line) ?? [];
}

export const paragraph = (text: string) => `${wrapped(text, 100).join('\n')}\n`;
export const item = (text: string) => `- ${wrapped(text, 98).join('\n  ')}\n`;
export const list = (items: string[]) => items.map(item).join('');

/** Fenced, because e2e/release/examples runs the first indented commands of each page. */
export const fenced = (language: string, lines: string[]) =>
  `\`\`\`${language}\n${lines.join('\n')}\n\`\`\`\n`;

export function table(head: string[], rows: string[][]): string {
  const line = (cells: string[]) =>
    `| ${cells.map((c) => c.replaceAll('|', '\\|')).join(' | ')} |\n`;
  if (rows.length === 0) return '';
  return `${line(head)}|${'---|'.repeat(head.length)}\n${rows.map(line).join('')}`;
}

/** Separates blocks with empty lines, and omits empty blocks. */
export const blocks = (...all: string[]) => all.filter(Boolean).join('\n');

export const heading = (level: number, title: string) => `${'#'.repeat(level)} ${title}\n`;

/** A link to a heading, with the anchor that GitHub gives it. */
export function linkTo(title: string, page = ''): string {
  const anchor = title.toLowerCase().replace(/[^\w -]/g, '');
  return `[${title}](${page}#${anchor.replaceAll(' ', '-')})`;
}

export function page(file: string, title: string, ...body: string[]): Output {
  const note = '<!-- tools/docs generates this page. Do not edit it. -->\n';
  return { file, text: blocks(heading(1, title), note, ...body) };
}

export const section = (file: string, text: string, mark = 'generated'): Output => ({
  file,
  mark,
  text,
});
