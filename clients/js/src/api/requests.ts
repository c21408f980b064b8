// Finds the types of a request by its method and path. A path must keep its literal parts in its
// type, so a variable needs `as const`.
import type { Reads } from './reads.js';
import type { Routes } from './routes.js';

export type Change = 'POST' | 'PUT' | 'PATCH' | 'DELETE';

type Pattern<R> = R extends `${infer A}*${infer B}` ? `${A}${string}${Pattern<B>}` : R;
type Slashes<S> = S extends `${string}/${infer Rest}` ? `/${Slashes<Rest>}` : '';

/** In a pattern, `string` would also match several parts of a path. */
type Signatures<Table> = { [R in keyof Table]: [Pattern<R>, Slashes<R>] };
type Matches<Table, Signature> = {
  [R in keyof Table]: Signature extends Signatures<Table>[R] ? R : never;
}[keyof Table];
type RowOf<Table, Line> = Line extends string ? Matches<Table, [Line, Slashes<Line>]> : never;

/** Both are `never` for an unknown route. */
export type BodyOf<M extends Change, P extends string> = Routes[RowOf<Routes, `${M} ${P}`>][0];
export type AnswerOf<M extends Change, P extends string> = Routes[RowOf<Routes, `${M} ${P}`>][1];

/** A body without required fields may be left out. */
export type BodyArgument<Body> = Record<string, never> extends Body ? [body?: Body] : [body: Body];

type WithoutQuery<P> = P extends `${infer Path}?${string}` ? Path : P;
type Read<Path> = Path extends keyof Reads ? Reads[Path] : Reads[RowOf<Reads, Path>];
type OrUnknown<T> = [T] extends [never] ? Record<string, unknown> : T;

/** The response of a GET. */
export type ReadOf<P extends string> = OrUnknown<Read<WithoutQuery<P>>>;
