// Compares answers with the program's OpenAPI description. Unlike a client, it refuses members that
// are not described.
import { execFileSync } from 'node:child_process';
import { createRequire } from 'node:module';

const JSON_TYPE = 'application/json';

export function closeObjects(key, value) {
  const hasMembers = value?.type === 'object' && value.properties;
  return hasMembers ? { ...value, additionalProperties: false } : value;
}

function operationsOf({ paths }) {
  return Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, { responses }]) => {
      const name = `${method.toUpperCase()} ${path}`;
      const pattern = name.replaceAll('.', '\\.').replace(/\{\w+\}/g, '[^/]+');
      return { name, responses, pattern: new RegExp(`^${pattern}$`) };
    }),
  );
}

export class Description {
  constructor(program) {
    const Ajv = createRequire(import.meta.url)('ajv/dist/2020'); // most importers never get here
    this.text = String(execFileSync(program, ['node', '--help-openapi'], { maxBuffer: 1 << 24 }));
    const document = JSON.parse(this.text.replace(/#\/components\/\w+\//g, ''), closeObjects);
    const { schemas, responses } = document.components;
    this.ajv = new Ajv({ schemas, allErrors: true, validateSchema: false });
    this.common = responses;
    this.operations = operationsOf(document);
  }

  operationOf({ method, path }) {
    const line = `${method} ${path.split('?')[0]}`;
    return this.operations.find(({ pattern }) => pattern.test(line));
  }

  /** An answer is { method, path, status, type, text }. Returns a list of texts. */
  mismatches(answer) {
    const operation = this.operationOf(answer);
    if (!operation) return [];
    return this.#compare(operation, answer).map((m) => `${operation.name}: ${answer.status} ${m}`);
  }

  #compare({ responses }, { status, type, text }) {
    // A range of JSON has no schema. Only GET has the response 304.
    if (status === 206 && responses[304] && !responses[206]) return [];
    const response = responses[status] ?? (status >= 400 && responses.default);
    if (!response) return ['is not described'];
    // Without `Accept: application/json`, each route's errors may be text.
    const { content = {} } =
      this.common[response.$ref?.replace(/^Error$/, 'ErrorOrText')] ?? response;
    const mayBeEmpty = status >= 300 || Object.keys(content).length === 0;
    if (text === '' && mayBeEmpty) return [];
    const media = type?.split(';')[0];
    if (!content[media]) return [`has the type ${media}`];
    if (media !== JSON_TYPE) return [];
    const validate = this.ajv.compile(content[media].schema);
    if (validate(JSON.parse(text))) return [];
    return validate.errors.map(({ instancePath, message, params }) => {
      const place = instancePath.replace(/\/\d+/g, '[]');
      return `${place} ${message} ${params.additionalProperty ?? ''}`.trim();
    });
  }
}
