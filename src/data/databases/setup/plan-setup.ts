import type { ServerKind } from '../../../lib/databases/engines.ts';
import { parseSize } from '../../../dyno-sizes.ts';
import { lostVolumeText } from '../../../ledger/volumes/lost-volume.ts';
import { followCommand, SERVER_TYPE, SERVER_VOLUME } from '../../../lib/databases/servers.ts';
import {
  SETUP_STEPS,
  type Refusal,
  type ServerAppState,
  type ServerState,
  type ServerWish,
  type SetupStep,
} from './setup-types.ts';

const IS_DUE: Readonly<Record<SetupStep, (app: ServerAppState, wish: ServerWish) => boolean>> = {
  create: () => false,
  claim: ({ password }) => password === null,
  volume: ({ volume }) => volume === null,
  mount: ({ volume }) => volume?.mount?.type !== SERVER_TYPE || volume.mount.path !== SERVER_VOLUME.path,
  stack: (app, { stack }) => stack !== undefined && stack !== app.stack,
  deploy: ({ hasCurrentScripts }, { rebuild }) => !hasCurrentScripts || rebuild === true,
  port: ({ port }) => port === null,
  follower: (app, wish) => app.follower === 'undecided' && wish.follower !== false,
  scale: ({ formation }, { size }) =>
    formation?.quantity !== 1 || (size !== undefined && parseSize(size)?.name !== formation.size),
  up: ({ primary }) => primary !== 'up',
  // Setting the same value again writes nothing.
  setting: () => true,
};

/** The first of `steps` that remains to be taken, or null. */
export function nextSetupStep(
  { app }: ServerState,
  wish: ServerWish,
  steps: readonly SetupStep[],
): SetupStep | null {
  return (
    SETUP_STEPS.find((step) => steps.includes(step) && (app === null || IS_DUE[step](app, wish))) ?? null
  );
}

/** Why none of `steps` may be taken, or null. */
export function setupRefusal(
  kind: ServerKind,
  { inUse, app }: ServerState,
  wish: ServerWish,
  steps: readonly SetupStep[],
): Refusal | null {
  // The provider would look for its existing add-ons on the new server.
  if (inUse !== null && inUse.app !== wish.app) {
    const other = inUse.app === null ? 'another server' : `the server in the app "${inUse.app}"`;
    return {
      message: `${kind.provider} already uses ${other}`,
      hint: `Its existing add-ons are on that server. To switch to a new one, first run: kith providers:unset ${kind.provider} server`,
    };
  }
  if (app === null) return null;
  if (wish.follower === false && app.follower === 'on') {
    return {
      message: `"${wish.app}" is already set to have a follower`,
      hint: `Omit --no-follower. To remove the follower, run: ${followCommand(kind.engine)} --off`,
    };
  }
  const isAdopted = inUse === null || steps.includes('claim');
  return (
    (isAdopted ? adoptionRefusal(kind, app, wish.app, inUse !== null) : null) ??
    volumeRefusal(app, wish, steps)
  );
}

/** A user who created the app in advance could read its config vars, and so the password to all databases. */
function adoptionRefusal(
  { provider }: ServerKind,
  app: ServerAppState,
  name: string,
  isInUse: boolean,
): Refusal | null {
  const rename = `Choose another name with \`kith providers:run ${provider} --app NAME\``;
  if (app.plainOwner !== null) {
    return {
      message: `The app "${name}" is owned by "${app.plainOwner}", who is not an admin`,
      hint: `${rename}, or take over this app with \`kith apps:transfer USER -a APP\``,
    };
  }
  if (app.whyForeign !== null && !isInUse) {
    return {
      message: `The app "${name}" ${app.whyForeign}`,
      hint: `${rename}, or leave only admins in \`kith access -a ${name}\``,
    };
  }
  // An earlier run may have stopped right after creating the app.
  if (app.isEmpty || app.provider === provider) return null;
  return { message: `The app "${name}" already exists and is not a ${provider} server`, hint: rename };
}

function volumeRefusal(
  { volume }: ServerAppState,
  { app, peer }: ServerWish,
  steps: readonly SetupStep[],
): Refusal | null {
  if (volume === null) return null;
  const { name } = SERVER_VOLUME;
  if (volume.isLost) {
    const { found, hint } = lostVolumeText(app, name, volume.peer.name);
    return { message: `The volume "${name}" of "${app}" ${found}`, hint };
  }
  // Later steps may switch the primary to the other host.
  if (!steps.includes('volume') || peer === undefined || peer === volume.peer.name || peer === volume.peer.id)
    return null;
  return {
    message: `The volume of "${app}" is already on ${volume.peer.name}, not on ${peer}`,
    hint: `kith volumes:move ${name} ${peer} -a ${app}`,
  };
}
