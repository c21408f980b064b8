// The shell commands of the README, and of the first example with commands on each other page.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { top } from '../lib/cluster.mjs';

const COMMAND = /^(\$|weir|\.\/dev|apt|apt-get|cmake|curl|docker|ffmpeg|kcat|systemctl) /;

function pagesBelow(folder) {
  return readdirSync(join(top, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return pagesBelow(path);
    return path.endsWith('.md') ? [path] : [];
  });
}

/** An indented line continues a command. JSON, and all that follows a prompt, is output. */
function commandsIn(block) {
  const commands = block.trimEnd().split(/\n(?! )/);
  if (block.startsWith('$ ')) return [commands[0].slice(2)];
  return commands.filter((text) => !text.startsWith('{')).map((text) => text.replace(/ +# .*/, ''));
}

function examplesOf(page) {
  const blocks = readFileSync(join(top, page), 'utf8').match(/(?<=\n\n)( {4}.*\n)+/g) ?? [];
  const unindented = (block) => block.replace(new RegExp(`^${/^ +/.exec(block)[0]}`, 'gm'), '');
  return blocks
    .map(unindented)
    .filter((block) => COMMAND.test(block))
    .map(commandsIn);
}

export const EXAMPLES = new Map([
  ['README.md', examplesOf('README.md').flat()],
  ...pagesBelow('docs')
    .filter((page) => !page.startsWith('docs/tutorials/')) // tutorials.test.mjs runs them
    .map((page) => [page, examplesOf(page)[0]])
    .filter(([, commands]) => commands),
]);
