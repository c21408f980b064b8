// Joins modules that screens use together. One chunk compresses better than ten small ones.
import type { Rollup } from 'vite';

/** A group also has what its modules import, unless the main script or an earlier group has it. */
const GROUPS: Record<string, RegExp> = {
  lists: /\/src\/parts\/(cards_loading|later|empty|list|sliced_rows|tabs)\.tsx$/,
  forms: /\/src\/parts\/(form|field|dialog)\.tsx$/,
};

function groupsOf(graph: Rollup.ManualChunkMeta): Map<string, string> {
  const ids = [...graph.getModuleIds()];
  const groups = new Map<string, string>();
  const add = (id: string, group: string) => {
    if (groups.has(id)) return;
    groups.set(id, group);
    graph.getModuleInfo(id)?.importedIds.forEach((next) => add(next, group));
  };
  ids.filter((id) => graph.getModuleInfo(id)?.isEntry).forEach((id) => add(id, 'index'));
  for (const [group, pattern] of Object.entries(GROUPS)) {
    ids.filter((id) => pattern.test(id)).forEach((id) => add(id, group));
  }
  return groups;
}

let groups: Map<string, string> | undefined;

export function manualChunks(id: string, graph: Rollup.ManualChunkMeta): string | undefined {
  // Rollup would join a small chunk of texts with code, which all languages would then load.
  if (id.startsWith('\0virtual:texts/')) return /texts-\w+-.+$/.exec(id)?.[0];
  groups ??= groupsOf(graph);
  return groups.get(id);
}
