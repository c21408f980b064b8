// The command line of ./dev bench import. README.md has the method.
import { readArguments, runParts } from '../lib/command.mjs';
import { measureMemory } from './memory.mjs';
import { measureVideos } from './videos.mjs';

const USAGE = './dev bench import [--quick] [PART...]';
const { values, positionals } = readArguments({ quick: { type: 'boolean' } }, USAGE);
const gib = values.quick ? 1 : 10;

const PARTS = {
  videos: () => measureVideos(values.quick ? 100 : 1000),
  chromium: () => measureMemory('chromium', gib),
  firefox: () => measureMemory('firefox', gib),
};

await runParts({ all: Object.keys(PARTS), wanted: positionals, usage: USAGE }, (name) =>
  PARTS[name](),
);
