import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Endpoint } from '../../../src/api/endpoint.ts';
import { schemaEndpoints } from '../../../src/api/endpoints/schema.ts';
import { hyperSchema } from '../../../src/api/hyper-schema.ts';
import { openApi, type ResponseSchemas } from '../../../src/api/openapi.ts';
import { VERSION } from '../../lib/version.ts';
import { ok } from '../api.ts';
import { route } from '../router.ts';
import type { Route } from '../router.ts';

/** Serves the API's schemas, generated from the endpoint declarations. */
export function schemaRoutes(others: readonly Route[]): readonly Route[] {
  const own = Object.values(schemaEndpoints);
  const endpoints: readonly Endpoint[] = [...others.map(({ endpoint }) => endpoint), ...own];
  return [
    route(schemaEndpoints.hyperSchema, () => ok(hyperSchema(endpoints))),
    route(schemaEndpoints.openApi, async () => ok(openApi(endpoints, await readResponses(), VERSION))),
  ];
}

/** Few agents are ever asked for these, so they are neither loaded at the start nor kept. */
async function readResponses(): Promise<ResponseSchemas> {
  const path = join(import.meta.dirname, '../../../src/api/responses.json');
  return JSON.parse(await readFile(path, 'utf8')) as ResponseSchemas;
}
