// The API as subjects with their entries, and how the site's OpenAPI document gives them.
import { nameOf, type Schema, type Schemas } from './schema';

export interface Parameter {
  name: string;
  in: 'path' | 'query' | 'header';
  required: boolean;
  description?: string;
  schema: Schema;
}

/** A request's body or a response. */
export interface Body {
  $ref?: string;
  description?: string;
  headers?: Record<string, Omit<Parameter, 'name' | 'in'>>;
  content?: Record<string, { schema: Schema }>;
}

export interface Operation {
  operationId: string;
  tags?: string[];
  summary: string;
  security: Record<string, string[]>[];
  'x-right': string;
  'x-scopes'?: string[];
  'x-login'?: boolean;
  parameters: Parameter[];
  requestBody?: Body;
  responses: Record<string, Body>;
}

export interface OpenApi {
  /** A node of 0.5 has none, and may answer during an upgrade. */
  tags?: { name: string; 'x-displayName': string; description: string }[];
  paths: Record<string, Record<string, Operation>>;
  components: {
    schemas: Schemas;
    responses: Record<string, Body>;
    securitySchemes: { token: { 'x-scopes'?: Record<string, string> } };
  };
}

interface Listed {
  /** The last part of its URL. */
  id: string;
  /** Such as `GET`. */
  verb: string;
  /** A path, or the type of a message. */
  title: string;
  about: string;
  schemas: Schemas;
}

export interface Route extends Listed {
  kind: 'route';
  operation: Operation;
}

export interface Message extends Listed {
  kind: 'message';
  right: string | undefined;
  payload: Schema;
  replies: Schema[];
}

export type Entry = Route | Message;

export interface Subject {
  id: string;
  title: string;
  about: string;
  entries: Entry[];
}

export interface Reference {
  subjects: Subject[];
  scopes: Record<string, string>;
}

export const JSON_TYPE = 'application/json';

export function sentence(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1) + (/[.?]$|^$/.test(text) ? '' : '.');
}

/** Of the responses that all routes share, only the error is worth showing. */
function responsesOf({ responses }: Operation, api: OpenApi): Record<string, Body> {
  const own = Object.entries(responses).filter(([, { $ref }]) => !$ref);
  const error = api.components.responses[nameOf(responses.default?.$ref ?? '')];
  return { ...Object.fromEntries(own), ...(error && { '4XX, 5XX': error }) };
}

export function subjectsOfRoutes(api: OpenApi): Subject[] {
  const routes = Object.entries(api.paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]): Route => ({
      kind: 'route',
      id: operation.operationId,
      verb: method.toUpperCase(),
      title: path,
      about: sentence(operation.summary),
      schemas: api.components.schemas,
      operation: { ...operation, responses: responsesOf(operation, api) },
    })),
  );
  const isOfStaff = (route: Route) => Number(route.title.startsWith('/api/admin/'));
  routes.sort((a, b) => isOfStaff(a) - isOfStaff(b) || a.title.localeCompare(b.title, 'en'));
  return (api.tags ?? [])
    .map((tag) => ({
      id: tag.name,
      title: tag['x-displayName'],
      about: tag.description,
      entries: routes.filter(({ operation }) => operation.tags?.includes(tag.name)),
    }))
    .sort((a, b) => a.title.localeCompare(b.title, 'en'));
}

/** The subjects with those of their entries that have every word, also as a scope. */
export function find(subjects: Subject[], text: string): Subject[] {
  const words = text.toLowerCase().split(/\s+/);
  const matches = (entry: Entry) => {
    const scopes = entry.kind === 'route' ? (entry.operation['x-scopes'] ?? []) : [];
    const all = [entry.id, entry.verb, entry.title, entry.about, ...scopes].join(' ').toLowerCase();
    return words.every((word) => all.includes(word));
  };
  return subjects
    .map((subject) => ({ ...subject, entries: subject.entries.filter(matches) }))
    .filter(({ entries }) => entries.length > 0);
}
