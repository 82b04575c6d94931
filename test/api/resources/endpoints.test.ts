import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { PlatformError } from '../../../src/errors.ts';
import { parseParams } from '../../../src/api/parse-params.ts';
import { ALL_ROUTES } from '../../../agent/api/resources/all-routes.ts';
import type { Endpoint } from '../../../src/api/endpoint.ts';
import { appEndpoints } from '../../../src/api/endpoints/apps.ts';
import { configVarEndpoints } from '../../../src/api/endpoints/config-vars.ts';
import { domainEndpoints } from '../../../src/api/endpoints/domains.ts';
import { formationEndpoints } from '../../../src/api/endpoints/formation.ts';

function bodyOf<Body>({ body }: Endpoint<Body>): z.ZodType<Body> {
  if (body === null) throw new Error('This endpoint takes no body');
  return body;
}

test('names the invalid parameter', () => {
  expect(() => parseParams(bodyOf(appEndpoints.update), { maintenance: 'on' })).toThrow(/"maintenance"/);
  expect(() =>
    parseParams(bodyOf(formationEndpoints.updateAll), { updates: [{ type: 'web', quantity: 'many' }] }),
  ).toThrow(/"updates\.0\.quantity"/);
});

test('accepts dyno sizes in any case, and leaves the name to the ledger', () => {
  expect(parseParams(bodyOf(formationEndpoints.update), { size: 'standard-2x' })).toEqual({
    size: 'standard-2x',
  });
});

test('a config patch accepts only strings and nulls under valid variable names', () => {
  expect(parseParams(bodyOf(configVarEndpoints.update), { A: '', B: null })).toEqual({ A: '', B: null });
  for (const patch of [
    { '1A': 'x' },
    { A: 1 },
    { A: 'x\0y' },
    JSON.parse('{"__proto__":"x"}'),
    [],
    'x',
    null,
  ]) {
    expect(() => parseParams(bodyOf(configVarEndpoints.update), patch)).toThrow(PlatformError);
  }
});

test('lower-cases hostnames and rejects invalid ones', () => {
  expect(parseParams(bodyOf(domainEndpoints.create), { hostname: 'WWW.Example.com' }).hostname).toBe(
    'www.example.com',
  );
  for (const hostname of ['localhost', 'a b.com', '-a.com', `${'a.'.repeat(200)}com`, '', 'a..com']) {
    expect(() => parseParams(bodyOf(domainEndpoints.create), { hostname })).toThrow(/"hostname"/);
  }
});

test('any input is either parsed or rejected with invalid_params', () => {
  const all = ALL_ROUTES.flatMap(({ endpoint }) => endpoint.body ?? []);
  fc.assert(
    fc.property(fc.constantFrom(...all), fc.jsonValue(), (schema, value) => {
      try {
        parseParams(schema, value);
      } catch (error) {
        expect(error).toMatchObject({ code: 'invalid_params' });
      }
    }),
  );
});

test('a wrong list is refused without a look at all its entries', () => {
  let looks = 0;
  const counted = z.preprocess((value) => {
    looks += 1;
    return value;
  }, z.string());
  const schema = z.object({ lists: z.array(z.array(counted)) });
  const lists = (length: number) => Array.from({ length }, () => Array.from({ length }, () => 1));
  expect(() => parseParams(schema, { lists: lists(200) })).toThrow('more than 30000 values');
  expect(() => parseParams(schema, { lists: lists(100) })).toThrow('"lists.0.0"');
  expect(looks).toBe(1);
});
