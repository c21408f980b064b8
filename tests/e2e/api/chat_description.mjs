// Compares the chat's messages with the program's AsyncAPI document. Unlike a client, it refuses
// types and members that are not described.
import { execFileSync } from 'node:child_process';
import { createRequire } from 'node:module';
import { closeObjects } from './description.mjs';

const nameOf = ({ $ref }) => $ref.slice($ref.lastIndexOf('/') + 1);

export class ChatDescription {
  constructor(program) {
    const Ajv = createRequire(import.meta.url)('ajv'); // most importers never get here
    this.text = String(execFileSync(program, ['node', '--help-asyncapi'], { maxBuffer: 1 << 24 }));
    const document = JSON.parse(this.text.replaceAll('#/components/schemas/', ''), closeObjects);
    const { schemas } = document.components;
    const keywords = ['x-minBytes', 'x-maxBytes'];
    this.ajv = new Ajv({ schemas, keywords, allErrors: true, validateSchema: false });

    const byType = (messages) =>
      new Map(
        messages
          .map(nameOf)
          .flatMap((name) => schemas[name].properties.type.enum.map((type) => [type, name])),
      );
    const operations = Object.values(document.operations);
    /** The names of the schemas, by the `type` of their messages. */
    this.ofServer = byType(
      operations.flatMap(({ reply, messages }) => reply?.messages ?? messages),
    );
    this.ofClient = byType(operations.flatMap(({ reply, messages }) => (reply ? messages : [])));
  }

  /** Takes the text of a frame. Returns a list of texts. */
  mismatches(text, schemaNames = this.ofServer) {
    const message = JSON.parse(text);
    const name = schemaNames.get(message.type);
    if (!name) return [`chat: the type ${message.type} is not described`];
    if (this.ajv.validate(name, message)) return [];
    return this.ajv.errors.map(({ instancePath, message: problem, params }) => {
      const place = instancePath.replace(/\/\d+/g, '[]');
      return `chat: ${name}${place} ${problem} ${params.additionalProperty ?? ''}`.trim();
    });
  }
}
