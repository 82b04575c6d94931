/*
 * `npm run openapi` derives the schemas of the API's responses from the endpoints' `result` types. The file is
 * committed, because a running agent has neither the types nor the compiler.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { API, TypeFlags, type Project, type Type } from 'typescript/unstable/sync';
import { TypeSchemas, type Schema } from './openapi/type-schemas.ts';

const ROOT = join(import.meta.dirname, '..');
const CONFIG = join(ROOT, 'scripts/openapi/tsconfig.endpoints.json');
export const RESPONSES_FILE: string = join(ROOT, 'src/api/responses.json');

/** The JSON of a `ResponseSchemas`. */
export function deriveResponses(): string {
  const compiler = new API({ cwd: ROOT });
  try {
    const project = compiler.updateSnapshot({ openProjects: [CONFIG] }).getProject(CONFIG);
    assert(project !== undefined);
    const schemas = new TypeSchemas(project.checker);
    const results = sorted(resultTypes(project, schemas)).map(
      ([key, type]) => [key, schemas.schemaOf(type)] as const,
    );
    return `{"results":{\n${lines(results)}\n},"components":{\n${lines(schemas.components)}\n}}\n`;
  } finally {
    compiler.close();
  }
}

/** By method and path. Leaves out endpoints that declare no result. */
function* resultTypes({ program, checker }: Project, schemas: TypeSchemas): Generator<[string, Type]> {
  const file = program.getSourceFile(join(ROOT, 'src/api/endpoints/all.ts'));
  const module = file && checker.getSymbolAtLocation(file);
  const declared = module && checker.getMemberInModuleExports(module, 'DeclaredEndpoint');
  const endpoints = declared && checker.getDeclaredTypeOfSymbol(declared);
  assert(endpoints !== undefined && endpoints.isUnionType());
  const field = (type: Type, name: string): Type =>
    schemas.typeOf(checker.getPropertyOfType(checker.getNonNullableType(type) ?? type, name));
  for (const endpoint of endpoints.getTypes()) {
    const [method, path] = [field(endpoint, 'method'), field(endpoint, 'path')];
    const result = field(field(endpoint, 'types'), 'result');
    if (result.flags & TypeFlags.Unknown) continue;
    assert(
      method.isStringLiteralType() && path.isStringLiteralType(),
      "An endpoint's path must be a literal",
    );
    yield [`${method.value} ${path.value}`, result];
  }
}

/** One sorted line for each schema keeps the file small, and lets git merge changes to different types. */
function lines(entries: Iterable<readonly [string, Schema]>): string {
  return sorted(entries)
    .map(([key, schema]) => `${JSON.stringify(key)}:${JSON.stringify(schema)}`)
    .join(',\n');
}

function sorted<T>(entries: Iterable<readonly [string, T]>): (readonly [string, T])[] {
  return [...entries].toSorted(([a], [b]) => (a < b ? -1 : 1));
}

if (import.meta.main) writeFileSync(RESPONSES_FILE, deriveResponses());
