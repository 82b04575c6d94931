import { get, json } from '../endpoint.ts';

export const schemaEndpoints = {
  hyperSchema: get('/schema', {
    title: 'Describe this API as JSON Hyper-Schema',
    needs: 'user',
    result: json<Readonly<Record<string, unknown>>>(),
  }),
  openApi: get('/openapi.json', {
    title: 'Describe this API as OpenAPI',
    needs: 'user',
    result: json<Readonly<Record<string, unknown>>>(),
  }),
};
