import { dequal } from 'dequal';
import { missingAddon } from '../../api/addons/missing-addon.ts';
import { PlatformError } from '../../errors.ts';
import { serverKind } from '../../lib/databases/engines.ts';
import { serviceForHeroku } from '../../lib/databases/heroku-names.ts';
import { mysqlAttachmentNames, partNames } from '../../lib/databases/mysql-vars.ts';
import { CONTAINER_STACK, findStack } from '../../stacks.ts';
import type { AddonWish } from '../builds/app-json.ts';
import { creationOrder, lackingAddons, ownVar } from '../builds/heroku-push.ts';
import { setupConfig } from '../builds/setup-config.ts';
import { appPath, lookUntil, usedAddons } from './api-calls.ts';
import { bareBuildpack, stackOf } from './describe-app.ts';
import type { AppSetup, Change, Secrets, SetupPlan, SetupReader, Target } from './setup-types.ts';

export type PlannedApp = { readonly name: string; readonly isNew?: boolean };

/** Compares Heroku's fields `stack`, `buildpacks`, `env` and `addons` with an app. */
export async function planBasics(
  api: SetupReader,
  app: PlannedApp,
  wanted: AppSetup,
  secrets: Secrets,
): Promise<readonly Partial<SetupPlan>[]> {
  const addons = planAddons(api, app, wanted);
  return Promise.all([
    planStack(api, app, wanted),
    planBuildpacks(api, app, wanted),
    // Saved config vars hold the URLs of the earlier add-ons. No release may get those.
    addons,
    addons.then(({ coming = [] }) => planConfig(api, app, wanted, secrets.config ?? {}, coming)),
  ]);
}

function change(key: string, title: string, set: (target: Target) => Promise<unknown>): Change {
  const apply = (target: Target): Promise<readonly string[]> => set(target).then(() => []);
  return { key, title, stage: 'before', isVital: true, consent: null, apply };
}

async function planStack(
  api: SetupReader,
  app: PlannedApp,
  { stack }: AppSetup,
): Promise<Partial<SetupPlan>> {
  if (stack == null || (stack !== CONTAINER_STACK && findStack(stack) === undefined)) return {};
  const present = app.isNew === true ? null : await api.get(appPath(app.name));
  if (present !== null && [stackOf(present), present.build_stack.name].includes(stack)) return {};
  const set = (to: Target): Promise<unknown> => to.api.patch(appPath(to.app), { build_stack: stack });
  return { changes: [change('stack:', `Use the stack ${stack} for the next build`, set)] };
}

async function planBuildpacks(
  api: SetupReader,
  app: PlannedApp,
  { buildpacks, stack }: AppSetup,
): Promise<Partial<SetupPlan>> {
  // Heroku's container stack ignores buildpacks. Here they would replace the image.
  if (buildpacks === undefined || stack === CONTAINER_STACK) return {};
  const listed = app.isNew === true ? [] : await api.get(`${appPath(app.name)}/buildpack-installations`);
  const present = listed.map(({ buildpack }) => buildpack.url);
  const [before, after] = [present.map(bareBuildpack), buildpacks.map(bareBuildpack)];
  if (dequal(before, after)) return {};
  if (after.length === 0) return { kept: [`buildpacks ${before.join(', ')}`] };
  // A masked URL keeps its secret.
  const updates = buildpacks.map((url) => ({ buildpack: present[before.indexOf(url)] ?? url }));
  const title = `Use the buildpacks ${after.join(', ')}${before.length > 0 ? ` instead of ${before.join(', ')}` : ''}`;
  const set = (to: Target): Promise<unknown> =>
    to.api.put(`${appPath(to.app)}/buildpack-installations`, { updates });
  return { changes: [change('buildpacks:', title, set)] };
}

/** @param coming the vars that new add-ons will set */
async function planConfig(
  api: SetupReader,
  app: PlannedApp,
  { env = [] }: AppSetup,
  given: Readonly<Record<string, string>>,
  coming: readonly string[],
): Promise<Partial<SetupPlan>> {
  if (env.length + Object.keys(given).length === 0) return {};
  const path = appPath(app.name);
  const present = app.isNew === true ? {} : await api.get(`${path}/config-vars`);
  const attachments = app.isNew === true ? [] : await api.get(`${path}/addon-attachments`);
  const { set, missing } = setupConfig({ env }, given);
  const isUnset = (key: string): boolean => !Object.hasOwn(present, key);
  const added = Object.entries(set).filter(([key]) => isUnset(key) && !coming.includes(key));
  const provided = attachments.flatMap((each) => each.config_vars);
  const differing = Object.keys(set).filter(
    (key) => !isUnset(key) && !provided.includes(key) && ![null, present[key]].includes(set[key]),
  );
  const named = [...env.map(({ key }) => key), ...Object.keys(given), ...provided];
  const others = Object.keys(present).filter((key) => !named.includes(key));
  const patch = async (to: Target): Promise<unknown> => {
    // A new add-on, or another user, may have set some since the plan.
    const now = await to.api.get(`${appPath(to.app)}/config-vars`);
    const due = added.filter(([key]) => !Object.hasOwn(now, key));
    const vars = Object.fromEntries(due.map(([key, value]) => [key, value ?? to.newSecret()]));
    return due.length === 0 ? null : to.api.patch(`${appPath(to.app)}/config-vars`, vars);
  };
  const title = `Set the config vars ${added.map(([key]) => key).join(', ')}`;
  return {
    changes: added.length === 0 ? [] : [change('config:', title, patch)],
    kept: others.length === 0 ? [] : [`config vars ${others.join(', ')}`],
    warnings: differing.map(
      (key) =>
        `${key} keeps the value that it has. To replace it, run \`kith config:set ${key}=VALUE -a APP\``,
    ),
    missing: missing.filter(isUnset),
  };
}

async function planAddons(
  api: SetupReader,
  app: PlannedApp,
  { addons }: AppSetup,
): Promise<Partial<SetupPlan> & { readonly coming?: readonly string[] }> {
  if (addons === undefined) return {};
  const path = appPath(app.name);
  const used = app.isNew === true ? [] : await usedAddons(api, app.name);
  const attachments = app.isNew === true ? [] : await api.get(`${path}/addon-attachments`);
  const attached = attachments.map(({ name, addon }) => ({
    name,
    plan: used.find(({ id }) => id === addon.id)?.plan.name ?? '',
  }));
  const lacking = lackingAddons(attached, addons);
  const config = app.isNew === true || lacking.length === 0 ? {} : await api.get(`${path}/config-vars`);
  const outside = lacking.filter((wish) => Object.hasOwn(config, ownVar(wish) ?? ''));
  const due = lacking.filter((wish) => !outside.includes(wish)).sort(creationOrder);
  const services = lacking.length === 0 ? [] : (await api.get('/addon-services')).map(({ name }) => name);
  const serviceOf = ({ plan }: AddonWish): string => plan.split(':')[0] ?? '';
  const isOffered = (wish: AddonWish): boolean =>
    services.includes(serviceOf(wish)) || services.includes(serviceForHeroku(serviceOf(wish)));
  // An attachment is unlisted if the wishes do as well without it.
  const unlisted = attached.filter(
    (one) =>
      lackingAddons(
        attached.filter((each) => each !== one),
        addons,
      ).length === lacking.length,
  );
  return {
    changes: due.filter(isOffered).map((wish, at) => {
      const title = `Create the add-on ${wish.plan}${wish.as === null ? '' : ` as ${wish.as}`}`;
      return change(`addon:${wish.as ?? at}`, title, (to) => createAddon(to, wish));
    }),
    coming: varsOfNew(due.filter(isOffered), attached),
    kept: unlisted.map(({ name, plan }) => `add-on ${name} ${plan}`.trim()),
    warnings: [
      ...outside.map((wish) => `The app has its own ${ownVar(wish)}, so it gets no add-on ${wish.plan}`),
      ...due.filter((wish) => !isOffered(wish)).map((wish) => missingAddon(serviceOf(wish), app.name)),
    ],
  };
}

/** The vars that these add-ons will set. Only the built-in providers' are known beforehand. */
function varsOfNew(
  wishes: readonly AddonWish[],
  attached: readonly { readonly name: string }[],
): readonly string[] {
  const taken = new Set(attached.map(({ name }) => name));
  return wishes.flatMap(({ plan, as }) => {
    const kind = serverKind(serviceForHeroku(plan.split(':')[0] ?? ''));
    if (kind === null) return [];
    const usual =
      kind.engine === 'mysql' ? mysqlAttachmentNames(plan) : [kind.configVar.replace(/_URL$/, '')];
    const name = as?.toUpperCase() ?? usual.find((each) => !taken.has(each));
    if (name === undefined) return [];
    taken.add(name);
    return [`${name}_URL`, ...partNames(kind.provider, name)];
  });
}

/** Without `confirm`, the API refuses to overwrite a config var. */
async function createAddon(target: Target, { plan, as, options }: AddonWish): Promise<void> {
  const { api, app } = target;
  const made = await api.post(`${appPath(app)}/addons`, { plan, attachment: { name: as }, config: options });
  const ended = await lookUntil(target, async () => {
    const addon = await api.get(`/addons/${made.id}`);
    return addon.state === 'provisioning' ? null : addon;
  });
  if (ended?.state === 'provisioned') return;
  throw new PlatformError(
    'invalid_params',
    ended?.provision_message ?? `The add-on "${made.name}" is not ready`,
    {
      hint: `See \`kith addons -a ${app}\``,
    },
  );
}
