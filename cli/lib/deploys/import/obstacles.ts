import { APP_NAME_PATTERN } from '../../../../src/ids.ts';
import { isCutOver } from '../../../../src/ledger/imports/decide-import.ts';
import { CliError } from '../../line/cli-error.ts';
import { databasesOf, ownDatabases } from './addon-steps.ts';
import { codeForms } from './code-steps.ts';
import { type Move } from './move.ts';
import { importOf, volumePartners } from './volume-steps.ts';
import { orAbsent } from '../../api/or-absent.ts';
import { isOwnStack } from '../../../../src/stacks.ts';

/**
 * Finds the reasons for a failure that are known before anything changes.
 * @param together the source's names of all apps in this run
 * @throws CliError
 */
export async function mustBePossible(move: Move, together: readonly string[]): Promise<void> {
  const { app, state, options } = move;
  if (options.isAbort && state.isNew) refuse(move, 'it has no cutover to abort', 'Omit --abort');
  await mustOwnName(move);
  if (options.isAbort) return mustBeAbortable(move);
  if (state.stage === 'done') return;
  if (state.stage !== 'preview' && !options.isCutover)
    refuse(
      move,
      'its cutover is running or was interrupted',
      `Add --cutover to finish it${state.stage === 'frozen' ? ', or --abort to restart the old app' : ''}`,
    );
  if (state.stage === 'copied') return;
  if (options.code !== null && options.code !== 'none' && codeForms(move).length === 0)
    refuse(move, `its code is not available as ${options.code}`, 'Omit --code');
  await mustHaveStack(move);
  await mustShareSafely(move, together);
  await mustShareVolumesSafely(move, together);
  const providers = await move.context.api.get('/kith/providers');
  for (const { name, data } of ownDatabases(app)) {
    const service = `kith-${data.kind}`;
    const provider = providers.find(({ id }) => id === service);
    if (provider?.settings.some(({ set }) => !set) === true && provider.can_set_up !== true)
      refuse(move, `${service} has no server`, `As an admin, run: kith providers:run ${service}`);
    if (options.withData)
      move.warnings.push(...((await data.check?.()) ?? []).map((text) => `${name}: ${text}`));
  }
}

async function mustOwnName(move: Move): Promise<void> {
  const { context, state, options } = move;
  const rename = 'Choose another name with --as NAME';
  if (options.as !== null && options.as !== state.name)
    refuse(move, `it is already here as "${state.name}"`, 'Omit --as to update that app');
  if (!state.isNew) return mustTrustAuthor(move);
  if (!APP_NAME_PATTERN.test(state.name))
    refuse(
      move,
      `"${state.name}" must have 3 to 30 lower-case letters, digits and dashes, and start with a letter`,
      rename,
    );
  if ((await orAbsent(context.api.get(state.path))) !== null)
    refuse(
      move,
      `an unrelated app here is named "${state.name}"`,
      `${rename}, or destroy that app if an interrupted import left it empty`,
    );
}

async function mustHaveStack(move: Move): Promise<void> {
  const { context, app, options, stack } = move;
  if (options.stack === undefined) return;
  const { name, image } = options.stack;
  if (options.code === null && app.code.length > 0 && codeForms(move).length === 0)
    refuse(move, `it has no source code to build on ${name}`, 'Omit --stack');
  const { stacks, engine } = stack.cluster;
  const peers = await context.api.get('/kith/peers');
  const hasDocker = peers.some(({ runtime }) => runtime === 'docker');
  if (!isOwnStack(name) && (!hasDocker || engine.present || !engine.answers)) return;
  if (!stacks.some((each) => each.name === image))
    refuse(
      move,
      `the cluster has no image of the stack ${name}`,
      `Build one with kith stack:build ${name}, or import one: kith stack:import FILE`,
    );
  if (!hasDocker) refuse(move, `the stack ${name} needs Docker, which no host uses`, 'Omit --stack');
}

/** Once the data here is final, writes at the source would be lost. */
async function mustBeAbortable(move: Move): Promise<void> {
  const { context, state } = move;
  const partners = volumePartners(move.app);
  const imports = await context.api.get('/kith/imports');
  const moved = imports.find(
    ({ source, stage, addons }) =>
      isCutOver(stage) &&
      ([move.app, ...partners].some(({ id }) => id === source.id) ||
        Object.keys(addons).some((id) => id in state.addons)),
  );
  if (moved === undefined) return;
  refuse(
    move,
    `"${moved.app.name}" already has the final data here`,
    'Finish with --cutover. To go back without the writes since, stop it here and start the old app yourself',
  );
}

/** Any owner can write an import record, which alone must not attract another user's secrets. */
async function mustTrustAuthor(move: Move): Promise<void> {
  const {
    context: { api },
    state,
    options,
  } = move;
  if (options.as !== null || state.stage === 'done') return;
  const { author } = await api.get(`/kith${state.path}/import`);
  if (author === null || author === (await api.get('/account')).email) return;
  refuse(move, `its copy here belongs to ${author}`, `To continue their import, add --as ${state.name}`);
}

async function mustShareSafely(move: Move, together: readonly string[]): Promise<void> {
  const { context, app, options } = move;
  const imports = await context.api.get('/kith/imports');
  for (const { id, name, owner, sharedWith } of databasesOf(app)) {
    const users = imports.filter(({ addons }) => id in addons);
    const all = [...new Set([app.name, owner, ...sharedWith])];
    const hint = `Import the apps together: kith import ${all.join(' ')}`;
    if (users.length === 0 && !together.includes(owner))
      refuse(move, `its database ${name} belongs to "${owner}"`, hint);
    const live = users.find(({ stage }) => stage === 'done');
    if (options.withData && owner === app.name && live !== undefined)
      refuse(
        move,
        `"${live.app.name}" already uses the copy of ${name}`,
        `Keep that data with \`kith import:finish -a ${move.state.name}\``,
      );
    const moved = users.filter(({ stage }) => isCutOver(stage)).map(({ source }) => source.name);
    const left = all.find((other) => !together.includes(other) && !moved.includes(other));
    if (options.isCutover && left !== undefined)
      refuse(move, `"${left}" would keep writing to ${name}`, hint);
  }
}

async function mustShareVolumesSafely(move: Move, together: readonly string[]): Promise<void> {
  const { app, options, state } = move;
  const partners = volumePartners(app);
  const hint = `Import the apps together: kith import ${[app, ...partners].map(({ name }) => name).join(' ')}`;
  for (const { id, name } of partners) {
    const here = await importOf(move, id);
    const isOwner = app.shares?.some(({ volume }) => volume.app.id === id) === true;
    const usesOurs = app.shares?.some((share) => share.app.id === id) === true;
    if (usesOurs && options.withData && here?.stage === 'done')
      refuse(
        move,
        `"${here.app.name}" already uses the copy of its volume`,
        `Keep that data with \`kith import:finish -a ${state.name}\``,
      );
    if (together.includes(name)) continue;
    if (isOwner && here === undefined) refuse(move, `it mounts a volume of "${name}"`, hint);
    if (options.isCutover && (here === undefined || !isCutOver(here.stage)))
      refuse(move, `it shares a volume with "${name}", which would stay behind`, hint);
  }
}

function refuse({ app }: Move, reason: string, hint: string): never {
  throw new CliError(`Cannot import "${app.name}": ${reason}`, { hint });
}
