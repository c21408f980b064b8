// Markdown of the site's pages. HTML stays text, and markdown-it refuses links that run scripts.
import MarkdownIt from 'markdown-it';

const LOWEST_HEADING = 6;

// Pictures would tell other sites who reads the page.
const markdown = new MarkdownIt({ html: false, linkify: true, breaks: true }).disable('image');
// Addresses without a scheme, or with a user's name, are links too.
markdown.linkify.set({ fuzzyLink: true, urlAuth: true });

/** The screen has the only <h1>, so the text's highest headings become <h2>. */
export function render(text: string): string {
  const environment = {};
  const tokens = markdown.parse(text, environment);
  const headings = tokens.filter((token) => token.type.startsWith('heading_'));
  const levels = [...new Set(headings.map((token) => token.tag))].sort();
  for (const token of headings) {
    token.tag = `h${Math.min(levels.indexOf(token.tag) + 2, LOWEST_HEADING)}`;
  }
  // The page's policy forbids the style attributes that align columns.
  for (const token of tokens.filter(({ tag }) => tag === 'th' || tag === 'td')) token.attrs = null;
  return markdown.renderer.render(tokens, markdown.options, environment);
}
