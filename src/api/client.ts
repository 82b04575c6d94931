/**
 * Checks API calls against the endpoint declarations at compile time. The compiler matches a path such as
 * `/apps/${app}/dynos` segment by segment, as the router does, and takes the body and the result from the endpoint.
 * This file holds only types, so a client loads neither the declarations nor zod. Responses are not validated.
 */
import type { Empty, InputOf, Method, ResultOf } from './endpoint.ts';
import type { DeclaredEndpoint } from './endpoints/all.ts';

export type AppPath = `/apps/${string}`;
export type Query = '' | `?${string}`;

/** `Path` if it matches an endpoint. Otherwise a text for the compiler's error. Each `${}` counts as one segment. */
export type Known<M extends Method, Path extends string> = [Unmatched<M, Path>] extends [never]
  ? Path
  : `the path of a ${M} endpoint in src/api/endpoints/all.ts`;

export type ResultAt<M extends Method, Path extends string> = ResultOf<EndpointAt<M, Path>>;
export type ItemAt<Path extends string> =
  ResultAt<'GET', Path> extends readonly (infer Item)[] ? Item : never;
export type BodyAt<M extends Method, Path extends string> = DeepReadonly<InputOf<EndpointAt<M, Path>>>;

export type CallOptions = {
  /** Heroku's Range header for paging and sorting: `version ..; max=15, order=desc`. */
  readonly range?: string;
  /** The request fails if the peer is silent for this long. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
};

/** Calls an endpoint that takes a body. The body may be left out if it has no required field. */
export type Write<M extends Method> = <Path extends string>(
  path: Known<M, Path>,
  ...rest: Empty extends BodyAt<M, Path>
    ? [body?: NoInfer<BodyAt<M, Path>>, options?: CallOptions]
    : [body: NoInfer<BodyAt<M, Path>>, options?: CallOptions]
) => Promise<ResultAt<M, Path>>;

/** The calls that both the CLI and the dashboard offer. */
export type ApiClient = {
  /** Reads a resource, or all pages of a list. */
  readonly get: <Path extends string>(
    path: Known<'GET', Path>,
    options?: CallOptions,
  ) => Promise<ResultAt<'GET', Path>>;
  readonly post: Write<'POST'>;
  readonly put: Write<'PUT'>;
  readonly patch: Write<'PATCH'>;
  readonly delete: Write<'DELETE'>;
};

type Segments<Path> = Path extends `${infer First}/${infer Rest}` ? [First, ...Segments<Rest>] : [Path];
type Pattern<Parts> = { [I in keyof Parts]: Parts[I] extends `:${string}` ? string : Parts[I] };

/** Computed once per method, so that a call costs only the comparisons. */
type Routes = { [M in Method]: RouteOf<DeclaredEndpoint, M> };
type RouteOf<E, M> = E extends { method: M; path: infer Path }
  ? { pattern: Pattern<Segments<Path>>; endpoint: E }
  : never;
type Match<Route extends { pattern: unknown; endpoint: unknown }, Parts> = Route extends unknown
  ? Parts extends Route['pattern']
    ? Route['endpoint']
    : never
  : never;

type EndpointAt<M extends Method, Path> = Path extends `${infer Bare}?${string}`
  ? Match<Routes[M], Segments<Bare>>
  : Match<Routes[M], Segments<Path>>;
type Unmatched<M extends Method, Path> = Path extends unknown
  ? [EndpointAt<M, Path>] extends [never]
    ? Path
    : never
  : never;

/** Branded strings and numbers count as objects, and must stay as they are. */
type DeepReadonly<T> = T extends string | number
  ? T
  : T extends object
    ? { readonly [K in keyof T]: DeepReadonly<T[K]> }
    : T;
