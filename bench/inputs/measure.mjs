// Runs the parts of the benchmark of inputs.
import { readArguments, runParts } from '../lib/command.mjs';
import { measureBrowserDelay } from './browser_g2g.mjs';
import { measureRtsp, measureWhip } from './cpu.mjs';
import { measureFrozen } from './frozen.mjs';
import { measurePullBack } from './pull_back.mjs';

const parts = {
  whip: measureWhip,
  rtsp: measureRtsp,
  browser: measureBrowserDelay,
  frozen: measureFrozen,
  pull_back: measurePullBack,
};
const all = Object.keys(parts);
const usage = `./dev bench inputs [--quick] [${all.join('|')}]...`;
const { values, positionals } = readArguments({ quick: { type: 'boolean' } }, usage);
await runParts({ all, wanted: positionals, usage }, (name) => parts[name](values));
