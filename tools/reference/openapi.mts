// The parts of /api/openapi.json that the generators use.
import { weir } from './project.mts';

export interface Schema {
  $ref?: string;
  type?: string;
  description?: string;
  enum?: string[];
  anyOf?: Schema[];
  items?: Schema;
  properties?: Record<string, Schema>;
  required?: string[];
  additionalProperties?: Schema;
  minimum?: number;
  maximum?: number;
  minLength?: number;
  maxLength?: number;
  minItems?: number;
  maxItems?: number;
  'x-minBytes'?: number;
  'x-maxBytes'?: number;
}

/** A request's body or a response. The responses that all routes share have a `$ref`. */
export interface Message {
  $ref?: string;
  content?: Record<string, { schema?: Schema }>;
}

export interface Operation {
  /** Such as `GET /api/channels/{name}`. */
  name: string;
  /** A new row lacks these two until nodes/api/openapi/operations.c lists it. */
  operationId?: string;
  tags?: string[];
  parameters: {
    name: string;
    in: string;
    required: boolean;
    description?: string;
    schema: Schema;
  }[];
  requestBody?: Message;
  responses: Record<string, Message>;
  'x-pass'?: boolean;
  'x-scopes'?: string[];
  'x-login'?: boolean;
}

interface Description {
  tags: { name: string; 'x-displayName': string; description: string }[];
  paths: Record<string, Record<string, Omit<Operation, 'name'>>>;
  components: { schemas: Record<string, Schema> };
}

const description: Description = JSON.parse(weir('node', '--help-openapi'));

export const schemas = description.components.schemas;

export const tags = description.tags;

export const operations: Operation[] = Object.entries(description.paths).flatMap(
  ([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({
      name: `${method.toUpperCase()} ${path}`,
      ...operation,
    })),
);

export const schemaIn = (message?: Message) => message?.content?.['application/json']?.schema;

export const nameOf = (ref: string) => ref.slice(ref.lastIndexOf('/') + 1);
