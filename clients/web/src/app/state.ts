// What the node has put into the page for its first screen, so that it need not be asked for.
import type { Channel, Stream } from '../net/api';

export interface First {
  channel?: Channel | null;
  stream?: Stream | null;
  streams?: Stream[];
  total?: number;
}

/** Given out once: later screens ask for newer data. */
export function takeFirst(): First {
  const first = peekFirst();
  document.getElementById('weir-state')?.remove();
  return first;
}

export function peekFirst(): First {
  const element = document.getElementById('weir-state');
  if (!element) return {};
  try {
    return JSON.parse(element.textContent ?? '') as First;
  } catch {
    return {};
  }
}
