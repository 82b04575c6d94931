import { Ajv2020, type ValidateFunction } from 'ajv/dist/2020.js';

type Operation = { responses: Record<string, { content?: Record<string, { schema?: object }> }> };
type Document = { paths: Record<string, Record<string, Operation>>; components: object };

/** Judges responses by the `/openapi.json` that an agent has served. */
export class PublishedApi {
  readonly #paths: Document['paths'];
  readonly #ajv = new Ajv2020({
    strict: false,
    allErrors: true,
    inlineRefs: false,
    code: { optimize: false },
  });
  /** By the JSON of their schemas, which many operations share. */
  readonly #validators = new Map<string, ValidateFunction>();

  constructor(document: unknown) {
    // Absolute references let Ajv compile each component once.
    const { paths, components } = JSON.parse(
      JSON.stringify(document).replaceAll('"#/components/', '"kith#/components/'),
    ) as Document;
    this.#paths = paths;
    this.#ajv.addSchema({ components }, 'kith');
  }

  /** Paths that answer a GET with JSON. */
  readablePaths() {
    return Object.keys(this.#paths).filter((path) => this.schemaOf('GET', path, 200) !== undefined);
  }

  schemaOf(method: string, path: string, status: number) {
    const operation = this.#paths[path.replace(/:(\w+)/g, '{$1}')]?.[method.toLowerCase()];
    return operation?.responses[status < 400 ? status : 'default']?.content?.['application/json']?.schema;
  }

  faultsOf(method: string, path: string, status: number, body: unknown) {
    const schema = this.schemaOf(method, path, status);
    if (schema === undefined) return [`${method} ${path}: status ${status} is not described`];
    const validate = this.#validators.get(JSON.stringify(schema)) ?? this.#ajv.compile(schema);
    this.#validators.set(JSON.stringify(schema), validate);
    if (validate(body)) return [];
    return (validate.errors ?? []).map(
      (error) => `${method} ${path}: ${error.instancePath} ${error.message}`,
    );
  }
}
