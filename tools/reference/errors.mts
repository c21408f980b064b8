// The API's error codes are described by hand. This reports those that the page lacks.
import { callsOf, stringsIn } from './c_source.mts';
import { problems, read, type Output } from './project.mts';

const PAGE = 'docs/reference/api.md';

/** The position of the code among the arguments of each function that responds with an error. */
const CODE_AT: Record<string, number> = { api_error: 2, api_field_error: 3, api_refuse: 2 };

export function errorCodes(): Output[] {
  const page = read(PAGE);
  for (const { name, args } of callsOf(Object.keys(CODE_AT).join('|'))) {
    for (const code of stringsIn(args[CODE_AT[name]])) {
      if (!page.includes(`\`${code}\``)) problems.add(`${PAGE}: describe the error code ${code}`);
    }
  }
  return [];
}
