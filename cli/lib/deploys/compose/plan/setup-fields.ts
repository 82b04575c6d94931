import {
  kithFields,
  readKithFields,
  type KithFields,
} from '../../../../../src/deploys/setups/kith-fields.ts';
import { UsageError } from '../../../line/cli-error.ts';
import type { Field } from '../file/field.ts';
import { isList, isMap, type Tree } from '../file/tree.ts';
import type { ServicePlan } from './plan-types.ts';

/** The fields of app.json's `kith` that Compose has its own keys for. Both together would undo each other in every run. */
export const COMPOSE_KEY_FOR: Readonly<Partial<Record<string, string>>> = {
  image: 'image',
  shares: 'volumes',
  published_ports: 'ports',
  names: 'networks',
  containers: "the service's keys",
  checks: 'healthcheck',
  pins: 'x-kith.peer',
  layout: 'build',
} satisfies Partial<Record<keyof KithFields, string>>;

export const SETUP_KEYS = Object.keys(kithFields.shape).filter((key) => !(key in COMPOSE_KEY_FOR));

/** Reads the fields that `x-kith` shares with app.json. */
export function planSetupFields(service: Field): Pick<ServicePlan, 'setup'> {
  const extension = service.get('x-kith');
  const keys = SETUP_KEYS.filter((key) => (extension.map()[key] ?? null) !== null);
  if (keys.length === 0) return {};
  for (const key of keys) extension.get(key).settle();
  const given = Object.fromEntries(keys.map((key) => [key, extension.get(key).value]));
  const refused = kithFields.safeParse(given).error?.issues.map(({ path }) => JSON.stringify(path));
  const { kith, errors } = readKithFields(typed(given, [], new Set(refused)), extension.at);
  if (errors.length > 0)
    throw new UsageError(`Invalid ${errors.join('\n')}`, 'See `kith help docs/deploys/app-json.md`');
  return { setup: kith };
}

/** Every scalar of a Compose file is text. Those that the schema refuses as text become numbers and booleans. */
function typed(tree: Tree, path: readonly (string | number)[], refused: ReadonlySet<string>): unknown {
  if (isList(tree)) return tree.map((item, at) => typed(item, [...path, at], refused));
  if (isMap(tree))
    return Object.fromEntries(
      Object.entries(tree).map(([key, value]) => [key, typed(value, [...path, key], refused)]),
    );
  if (tree === null || !refused.has(JSON.stringify(path))) return tree;
  if (/^(?:true|false)$/i.test(tree)) return tree.toLowerCase() === 'true';
  return /^\d+(?:\.\d+)?$/.test(tree) ? Number(tree) : tree;
}
