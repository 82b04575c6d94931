import type { AttachmentResource } from '../../../../src/api/addons/addon.ts';
import type { ImportResource } from '../../../../src/api/import.ts';
import { ENGINES, type DatabaseEngine } from '../../../../src/lib/databases/engines.ts';
import { planForHeroku } from '../../../../src/lib/databases/heroku-names.ts';
import { untilProvisioned } from '../../data/addons.ts';
import { poll } from '../../api/poll.ts';
import { foreignApps } from '../../foreign-apps.ts';
import { CliError } from '../../line/cli-error.ts';
import { ifChanged } from './app-steps.ts';
import { fingerprint, type Move, type Step } from './move.ts';
import type { SourceAddon, SourceApp, SourceData } from './source.ts';
import { orAbsent } from '../../api/or-absent.ts';

export type Database = SourceAddon & { readonly data: SourceData };

const ATTACH_MS = 5 * 60_000;
const LARGEST_PLANS: Readonly<Record<DatabaseEngine, string>> = {
  postgresql: 'unlimited',
  redis: 'mini',
  mysql: 'unlimited',
};

export function databasesOf({ addons }: SourceApp): readonly Database[] {
  return addons.filter((addon): addon is Database => addon.data !== null);
}

export function ownDatabases(app: SourceApp): readonly Database[] {
  return databasesOf(app).filter(({ owner }) => owner === app.name);
}

/** Chooses a plan with at least as many connections. */
export function planHere({ plan, data }: Database): string {
  if (plan.startsWith('kith-')) return plan;
  const { provider } = ENGINES[data.kind];
  return `${provider}:${planForHeroku(provider, plan.split(':')[1] ?? '') ?? LARGEST_PLANS[data.kind]}`;
}

export function addonSteps(move: Move): readonly Step[] {
  return ownDatabases(move.app)
    .filter(({ id }) => move.state.addons[id] === undefined)
    .map((addon) => ({
      title: `Create ${planHere(addon)} for ${addon.name}`,
      isSlow: true,
      run: () => create(move, addon),
    }));
}

async function create(move: Move, addon: Database): Promise<void> {
  const {
    context: { api, world },
    state,
  } = move;
  // A derived name lets the next run find an add-on that an interrupted run created.
  const name = `kith-${addon.data.kind}-${fingerprint([(await api.get(state.path)).id, addon.id])}`;
  const taken = await attachmentsOf(move);
  const attachment = { name: addon.attachments.find((wanted) => !taken.has(wanted)) };
  const path = `${state.path}/addons` as const;
  const started =
    (await api.get(path)).find((each) => each.name === name) ??
    (await api.post(path, { plan: planHere(addon), name, attachment, confirm: state.name }));
  const made = await untilProvisioned(api, world, started);
  if (made.state !== 'provisioned')
    throw new CliError(`Cannot create "${name}": it is ${made.state}`, {
      hint: made.provision_message ?? undefined,
    });
  state.addons[addon.id] = made.id;
}

export function attachSteps(move: Move): readonly Step[] {
  const wanted = databasesOf(move.app).flatMap(({ id, attachments }) =>
    attachments.map((name) => ({ id, name })),
  );
  if (wanted.length === 0) return [];
  return ifChanged(move, 'attachments', wanted, {
    title: `Attach databases as ${wanted.map(({ name }) => name).join(', ')}`,
    run: () => attach(move, wanted),
  });
}

async function attach(
  move: Move,
  wanted: readonly { readonly id: string; readonly name: string }[],
): Promise<void> {
  const {
    context: { api, world },
    state,
  } = move;
  const imports = await api.get('/kith/imports');
  const found = await attachmentsOf(move);
  // After `pg:promote`, a name moves. New names come first, because a database must keep one attachment.
  for (const { id, name } of wanted.toSorted(
    (a, b) => Number(found.has(a.name)) - Number(found.has(b.name)),
  )) {
    const addon = state.addons[id] ?? (await ownersAddon(move, imports, id));
    state.addons[id] = addon;
    const old = found.get(name);
    if (old?.addon.id === addon) continue;
    if (old !== undefined) await api.delete(`/addon-attachments/${old.id}`);
    await api.post('/addon-attachments', { addon, app: state.name, name, confirm: state.name });
  }
  await poll(
    async () => {
      const config = await api.get(`${state.path}/config-vars`);
      return wanted.every(({ name }) => `${name}_URL` in config) || null;
    },
    {
      everyMs: world.pollMs,
      withinMs: ATTACH_MS,
      lateMessage: 'The database URLs did not arrive',
      hint: 'See `kith addons`',
    },
  );
}

/** Any owner can write an import record, which alone must not attract this app's data to their database. */
async function ownersAddon(
  { app, context, options }: Move,
  imports: readonly ImportResource[],
  id: string,
): Promise<string> {
  const owner = app.addons.find((addon) => addon.id === id)?.owner;
  const copies = imports.filter(({ source, addons }) => source.name === owner && id in addons);
  const unproven = copies.filter(({ author }) => author !== null).map((copy) => copy.app.name);
  const foreign = (await foreignApps(context.api, unproven, options.owners)).filter(
    ({ isInvited }) => !isInvited,
  );
  const addon = copies.find((copy) => !foreign.some((each) => each.app === copy.app.name))?.addons[id];
  if (addon !== undefined) return addon;
  const [first] = foreign;
  if (first !== undefined) {
    throw new CliError(`A database of "${owner}" is here in the app "${first.app}", which ${first.reason}`, {
      hint: `To use that database, add --owner ${first.user}`,
    });
  }
  throw new CliError(`A database of "${owner}" is not here`, { hint: 'Import that app first' });
}

async function attachmentsOf({ context, state }: Move): Promise<ReadonlyMap<string, AttachmentResource>> {
  const all = await context.api.get(`${state.path}/addon-attachments`);
  return new Map(all.map((each) => [each.name, each]));
}

/** Forgets databases that were destroyed here, so that the import creates them again. */
export async function forgetDestroyed({ context, state }: Move): Promise<void> {
  for (const [id, here] of Object.entries(state.addons)) {
    if ((await orAbsent(context.api.get(`/addons/${here}`)))?.state === 'provisioned') continue;
    delete state.addons[id];
    state.mark({ attachments: null, [`data:${id}`]: null });
  }
}
