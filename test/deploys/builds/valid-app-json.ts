import { readAppJson, type AppJson } from '../../../src/deploys/builds/app-json.ts';

/** Throws the first flaw that would end a setup. */
export function validAppJson(source: string, environment: string | null = null): AppJson {
  const { appJson, errors } = readAppJson(source, environment);
  if (appJson === null || errors.length > 0) throw new Error(errors[0]);
  return appJson;
}
