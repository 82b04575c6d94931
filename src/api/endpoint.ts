import type { z } from 'zod';
import type { Permission } from '../rights.ts';

export type Method = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';

/**
 * Who may call an endpoint:
 * - `nothing`: anyone, because the endpoint is public or checks a secret itself
 * - `user`: any authenticated user
 * - a role: users with that cluster role or a higher one
 * - a permission: users with that permission on the app in the path
 */
export type Need = 'nothing' | 'user' | 'viewer' | 'member' | 'admin' | Permission;

/** An API endpoint. The server, the CLI, the tests and the published schemas share this declaration. */
export type Endpoint<Body = unknown, Result = unknown, Input = unknown, M = Method, Path = string> = {
  readonly method: M;
  /** For example `/apps/:app/releases`. A segment that starts with a colon matches any one segment. */
  readonly path: Path;
  /** A summary for the published schemas, e.g. `Add a domain`. */
  readonly title: string;
  readonly needs: Need;
  /** An alternative permission that allows some of the endpoint's operations. The handler checks which. */
  readonly orNeeds: Permission | null;
  /** The schema of the JSON body. Null if there is no body, or if it is a byte stream. */
  readonly body: z.ZodType<Body> | null;
  /** Never set. Carries the types of the body before parsing, and of the response. */
  readonly types?: { readonly input: Input; readonly result: Result };
  /** The usual success status. */
  readonly status: 200 | 201 | 202;
  /** The status is 202 instead if the work goes on after the response. */
  readonly mayBePending: boolean;
  /** It answers 200, although `status` was published as 201. Generated clients may name that response, so both are listed. */
  readonly answersOk: boolean;
  /** The endpoint exposes config vars, directly or indirectly, so the scopes `read` and `write` are not enough. */
  readonly isProtected: boolean;
  /** Overrides the scope implied by `method` and `isProtected`. See the table in `src/api/people/scopes.ts`. */
  readonly scope: 'identity' | 'read' | 'global' | null;
  /** The response is a byte stream instead of JSON. */
  readonly isStream: boolean;
  /** Add-on providers may call the endpoint for their own add-ons. */
  readonly isForProviders: boolean;
};

/** The parsed body that an endpoint takes. */
export type BodyOf<E extends Endpoint> = E extends Endpoint<infer Body> ? Body : never;

/** The body that a client sends. */
export type InputOf<E> = E extends { readonly types?: { readonly input: infer Input } } ? Input : never;
export type ResultOf<E> = E extends { readonly types?: { readonly result: infer Result } } ? Result : never;

export type Empty = Readonly<Record<string, never>>;
type Json<Result> = { readonly type?: Result };

/** Declares the type of a response. The compiler checks the handler and the callers against it. */
export const json = <Result>(): Json<Result> => ({});

type Fields<Body, Result, Input> = {
  readonly title: string;
  readonly needs: Need;
  readonly orNeeds?: Permission;
  readonly body?: z.ZodType<Body, Input>;
  readonly result?: Json<Result>;
  readonly status?: Endpoint['status'];
  readonly mayBePending?: boolean;
  readonly answersOk?: boolean;
  readonly isProtected?: boolean;
  readonly scope?: NonNullable<Endpoint['scope']>;
  readonly isForProviders?: boolean;
  readonly isStream?: boolean;
};

type Declare<M extends Method> = <Path extends string, Body = never, Result = unknown, Input = Empty>(
  path: Path,
  fields: Fields<Body, Result, Input> & (M extends 'GET' ? { readonly body?: never } : unknown),
) => Endpoint<Body, Result, Input, M, Path>;

export const get: Declare<'GET'> = (path, fields) => endpoint('GET', path, fields);
export const post: Declare<'POST'> = (path, fields) => endpoint('POST', path, { status: 201, ...fields });
export const put: Declare<'PUT'> = (path, fields) => endpoint('PUT', path, fields);
export const patch: Declare<'PATCH'> = (path, fields) => endpoint('PATCH', path, fields);
export const del: Declare<'DELETE'> = (path, fields) => endpoint('DELETE', path, fields);

function endpoint<Body, Result, Input, M, Path>(
  method: M,
  path: Path,
  fields: Fields<Body, Result, Input>,
): Endpoint<Body, Result, Input, M, Path> {
  const { title, needs, orNeeds = null, body = null, status = 200, mayBePending = false } = fields;
  const { isProtected = false, scope = null, isForProviders = false, isStream = false } = fields;
  return {
    method,
    path,
    title,
    needs,
    orNeeds,
    body,
    status,
    mayBePending,
    answersOk: fields.answersOk ?? false,
    isProtected,
    scope,
    isForProviders,
    isStream,
  };
}
