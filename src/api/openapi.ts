import { z } from 'zod';
import { ERROR_CODES } from '../errors.ts';
import type { Endpoint } from './endpoint.ts';

type Json = Readonly<Record<string, unknown>>;

/** The contents of `responses.json`, which `npm run openapi` derives from the endpoints' `result` types. */
export type ResponseSchemas = {
  /** By method and path, such as `GET /apps/:app`. */
  readonly results: Readonly<Record<string, Json>>;
  readonly components: Readonly<Record<string, Json>>;
};

const DESCRIPTION =
  "Kith's implementation of the Heroku Platform API. Paths under /kith/ are Kith extensions. Any peer serves the whole cluster.";

/** Generates an OpenAPI 3.1 document from the same declarations that validate requests. */
export function openApi(
  endpoints: readonly Endpoint[],
  { results, components }: ResponseSchemas,
  version: string,
): Json {
  const paths: Record<string, Record<string, Json>> = {};
  for (const each of endpoints) {
    const path = each.path.replace(/:(\w+)/g, '{$1}');
    (paths[path] ??= {})[each.method.toLowerCase()] = operation(each, results[`${each.method} ${each.path}`]);
  }
  return {
    openapi: '3.1.0',
    info: { title: 'Kith', version, description: DESCRIPTION },
    paths,
    components: {
      securitySchemes: { token: { type: 'http', scheme: 'bearer' } },
      schemas: { ...components, Error: ERROR_SCHEMA },
    },
    security: [{ token: [] }],
  };
}

const ERROR_SCHEMA = {
  type: 'object',
  required: ['id', 'message'],
  properties: {
    id: { type: 'string', enum: [...new Set(Object.values(ERROR_CODES).map(({ id }) => id))] },
    message: { type: 'string' },
    resource: { type: 'string', description: 'The type of resource that was not found' },
    hint: { type: 'string', description: 'A suggested next step' },
  },
};

const BYTES = { content: { 'application/octet-stream': {} } };

function operation(endpoint: Endpoint, result: Json | undefined): Json {
  const names = [...endpoint.path.matchAll(/:(\w+)/g)].map(([, name]) => name);
  const body = bodySchema(endpoint);
  const success = endpoint.isStream ? BYTES : { content: { 'application/json': { schema: result } } };
  const isList = endpoint.method === 'GET' && result?.type === 'array';
  const failure = { content: { 'application/json': { schema: { $ref: '#/components/schemas/Error' } } } };
  return {
    summary: endpoint.title,
    operationId: operationId(endpoint),
    tags: [resourceOf(endpoint)],
    description: `Needs: ${endpoint.needs}.`,
    ...(endpoint.needs === 'nothing' ? { security: [] } : {}),
    ...(names.length === 0
      ? {}
      : {
          parameters: names.map((name) => ({
            name,
            in: 'path',
            required: true,
            description: 'An id or a name',
            schema: { type: 'string' },
          })),
        }),
    ...(body === null
      ? {}
      : { requestBody: { required: true, content: { 'application/json': { schema: body } } } }),
    responses: {
      [endpoint.status]: { description: endpoint.title, ...success },
      ...(endpoint.answersOk && {
        200: { description: endpoint.title, ...success },
        201: { description: 'Never sent. Listed for clients that were generated earlier', ...success },
      }),
      ...(endpoint.mayBePending && { 202: { description: 'The work has begun, and goes on', ...success } }),
      ...(isList && { 206: { description: 'One page. The header `Next-Range` names the next', ...success } }),
      default: { description: 'An error', ...failure },
    },
  };
}

/** The JSON Schema of the request body, before defaults are applied. */
export function bodySchema({ body }: Endpoint): Json | null {
  if (body === null) return null;
  const { $schema: _, ...schema } = z.toJSONSchema(body, { io: 'input', unrepresentable: 'any' });
  return schema;
}

/** The resource name in a path, e.g. `releases` for `/apps/:app/releases/:release`. */
export function resourceOf({ path }: Endpoint): string {
  const nouns = path.split('/').filter((part) => part !== '' && !part.startsWith(':') && part !== 'kith');
  const end = nouns.indexOf('actions');
  return (end === -1 ? nouns : nouns.slice(0, end)).at(-1) ?? 'root';
}

function operationId({ method, path }: Endpoint): string {
  const words = path.split(/[/:.-]+/).filter((word) => word !== '');
  return [method.toLowerCase(), ...words.map((word) => word.charAt(0).toUpperCase() + word.slice(1))].join(
    '',
  );
}
