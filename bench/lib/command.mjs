// The command line of a benchmark with several parts.
import { parseArgs } from 'node:util';

export function refuse(message, usage) {
  console.error(`${message}\nusage: ${usage}`);
  process.exit(2);
}

/** As parseArgs. Exits after a mistake. */
export function readArguments(options, usage) {
  try {
    return parseArgs({ options, allowPositionals: true });
  } catch (e) {
    return refuse(e.message, usage);
  }
}

/** Runs the wanted parts, or all, and exits. One that fails does not stop the others. */
export async function runParts({ all, wanted, usage }, run) {
  const unknown = wanted.find((name) => !all.includes(name));
  if (unknown !== undefined) refuse(`'${unknown}' is not one of: ${all.join(' ')}`, usage);
  let status = 0;
  for (const name of wanted.length > 0 ? wanted : all) {
    try {
      await run(name);
    } catch (e) {
      console.error(`${name} has failed:`, e);
      status = 1;
    }
  }
  process.exit(status);
}
