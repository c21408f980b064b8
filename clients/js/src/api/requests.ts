// Finds the types of a change by its method and path. A path must keep its literal parts in its
// type, so a variable needs `as const`.
import type { Routes } from './routes.js';

export type Change = 'POST' | 'PUT' | 'DELETE';

type Pattern<R> = R extends `${infer A}*${infer B}` ? `${A}${string}${Pattern<B>}` : R;
type Slashes<S> = S extends `${string}/${infer Rest}` ? `/${Slashes<Rest>}` : '';

/** In a pattern, `string` would also match several parts of a path. */
type Signatures = { [R in keyof Routes]: [Pattern<R>, Slashes<R>] };
type Matches<Signature> = {
  [R in keyof Routes]: Signature extends Signatures[R] ? R : never;
}[keyof Routes];
type RouteOf<Line> = Line extends string ? Matches<[Line, Slashes<Line>]> : never;

/** Both are `never` for an unknown route. */
export type BodyOf<M extends Change, P extends string> = Routes[RouteOf<`${M} ${P}`>][0];
export type AnswerOf<M extends Change, P extends string> = Routes[RouteOf<`${M} ${P}`>][1];

/** A body without required fields may be left out. */
export type BodyArgument<Body> = Record<string, never> extends Body ? [body?: Body] : [body: Body];
