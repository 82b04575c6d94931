import { basename } from 'node:path';
import { SymbolFlags, TypeFlags } from 'typescript/unstable/sync';
import type { Checker, Symbol as TypeSymbol, Type } from 'typescript/unstable/sync';

export type Schema = Readonly<Record<string, unknown>>;

const PRIMITIVES = [
  [TypeFlags.StringLike, 'string'],
  [TypeFlags.NumberLike, 'number'],
  [TypeFlags.BooleanLike, 'boolean'],
  [TypeFlags.Null, 'null'],
] as const;

/** Translates the compiler's types to JSON Schema. Objects allow more properties, which a later version may add. */
export class TypeSchemas {
  /** The named types that the schemas so far refer to. */
  readonly components = new Map<string, Schema>();
  readonly #names = new Map<TypeSymbol, string>();
  readonly #checker: Checker;

  constructor(checker: Checker) {
    this.#checker = checker;
  }

  /** Throws for a type that JSON cannot carry, such as a `Map`. */
  schemaOf(type: Type): Schema {
    const alias = type.getAliasSymbol();
    if (alias === undefined || type.getAliasTypeArguments().length > 0) return this.#expand(type);
    return { $ref: `#/components/schemas/${this.#names.get(alias) ?? this.#addComponent(alias, type)}` };
  }

  typeOf(symbol: TypeSymbol | undefined): Type {
    const type = symbol && this.#checker.getTypeOfSymbol(symbol);
    if (type !== undefined && !type.isErrorType()) return type;
    throw new Error(`Cannot find the type of "${symbol?.name}". Run \`npm run check\``);
  }

  #addComponent(alias: TypeSymbol, type: Type): string {
    const file = basename(alias.declarations[0]?.path ?? '', '.ts');
    const name = this.components.has(alias.name) ? `${file}.${alias.name}` : alias.name;
    if (this.components.has(name)) throw new Error(`Several types are named "${alias.name}". Rename one`);
    // The name is taken first, because a type may refer to itself.
    this.#names.set(alias, name);
    this.components.set(name, {});
    this.components.set(name, { ...this.#commentOf(alias), ...this.#expand(type) });
    return name;
  }

  #expand(type: Type): Schema {
    if (type.flags & TypeFlags.Unknown) return {};
    if (type.flags & (TypeFlags.Never | TypeFlags.Undefined)) return { not: {} };
    if (type.isUnionType()) return this.#union(type.getTypes());
    const primitive = primitiveOf(type);
    if (primitive !== undefined)
      return { type: primitive, ...(type.isLiteralType() && { enum: [type.value] }) };
    if (type.isTypeReference() && this.#checker.isArrayLikeType(type)) {
      const items = this.#checker.getTypeArguments(type).map((item) => this.schemaOf(item));
      if (this.#checker.isArrayType(type)) return { type: 'array', items: items[0] };
      return { type: 'array', ...(items.length === 0 ? { maxItems: 0 } : { prefixItems: items }) };
    }
    if (type.isObjectType() || type.isIntersectionType()) return this.#object(type);
    throw this.#notJson(type);
  }

  /** The compiler lists each literal as a member, even `true` and `false`. They are joined again here. */
  #union(members: readonly Type[]): Schema {
    const values = members.flatMap((member) => (member.isLiteralType() ? [member.value] : []));
    const others = members.filter(
      (member) => !member.isLiteralType() && !(member.flags & TypeFlags.Undefined),
    );
    const choices: Schema[] = [
      ...[...Map.groupBy(values, (value) => typeof value)].map(([type, group]) =>
        type === 'boolean' && group.length === 2 ? { type } : { type, enum: group },
      ),
      ...others.map((member) => this.schemaOf(member)),
    ].toSorted((a, b) => Number(a.type === 'null') - Number(b.type === 'null'));
    if (choices.length <= 1) return choices[0] ?? { not: {} };
    const arePlain = choices.every((choice) => Object.keys(choice).join() === 'type');
    return arePlain ? { type: [...new Set(choices.map(({ type }) => type))] } : { anyOf: choices };
  }

  #object(type: Type): Schema {
    const properties: Record<string, Schema> = {};
    const required: string[] = [];
    for (const property of this.#checker.getPropertiesOfType(type)) {
      if (property.flags & SymbolFlags.Method) throw this.#notJson(type);
      const value = this.typeOf(property);
      properties[property.name] = { ...this.#commentOf(property), ...this.schemaOf(value) };
      // JSON omits a property whose value is undefined.
      const members = value.isUnionType() ? value.getTypes() : [value];
      const mayBeUndefined = members.some(({ flags }) => flags & TypeFlags.Undefined);
      if (!mayBeUndefined && !(property.flags & SymbolFlags.Optional)) required.push(property.name);
    }
    const [index] = this.#checker.getIndexInfosOfType(type);
    const hasIndex = index !== undefined && !(index.valueType.flags & TypeFlags.Never);
    return {
      type: 'object',
      ...(Object.keys(properties).length > 0 && { properties }),
      ...(required.length > 0 && { required }),
      ...(hasIndex && { additionalProperties: this.schemaOf(index.valueType) }),
    };
  }

  #commentOf(symbol: TypeSymbol): Schema {
    const description = symbol.getDocumentationComment(this.#checker).trim();
    return description === '' ? {} : { description };
  }

  #notJson(type: Type): Error {
    return new Error(`Cannot describe the type "${this.#checker.typeToString(type)}" as JSON`);
  }
}

/** A branded type, such as `AppId`, counts as its primitive. */
function primitiveOf(type: Type): string | undefined {
  const parts = type.isIntersectionType() ? type.getTypes() : [type];
  return PRIMITIVES.find(([flag]) => parts.some(({ flags }) => flags & flag))?.[1];
}
