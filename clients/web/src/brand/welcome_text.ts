// The links of the welcome text. Only operators may hide a URL behind a label.
import { pieces, type Piece } from '../chat/text';

const LABELLED = /\[([^\]\n]+)\]\(((?:https?:\/\/|mailto:|tel:|\/)[^\s)]*)\)/g;

/** Finds plain URLs, and links that are written as in Markdown. */
export function welcomePieces(text: string): Piece[] {
  const found: Piece[] = [];
  let at = 0;
  for (const link of text.matchAll(LABELLED)) {
    const [whole, label = '', href] = link;
    found.push(...pieces(text.slice(at, link.index)), { text: label, href });
    at = link.index + whole.length;
  }
  return [...found, ...pieces(text.slice(at))];
}
