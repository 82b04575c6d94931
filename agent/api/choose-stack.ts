import { ENGINES, serverKind } from '../../src/lib/databases/engines.ts';
import { PlatformError } from '../../src/errors.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import { runningStack } from '../../src/api/app.ts';
import {
  CONTAINER_STACK,
  DEFAULT_STACK,
  findStack,
  isOwnStack,
  isSetupStack,
  NEWEST_STACK,
  STACK_NAMES,
  stackKey,
  type StackSpec,
} from '../../src/stacks.ts';
import { stackObstacle } from '../deploys/lib/stack-obstacle.ts';
import type { ApiRequest } from './api.ts';
import { defaultStack } from '../../src/deploys/stack/default-stack.ts';
import { awaitedByBuild } from '../../src/deploys/stack/host-runtimes.ts';
import type { SlugRef } from '../../src/ledger/releases/release-types.ts';
import type { View } from '../../src/ledger/view.ts';
import { isExtraServer } from '../../src/data/databases/redis/extra-servers.ts';

/**
 * @param app only a name, if the app does not exist yet
 * @param upgradesDatabase whether the caller has prepared a database server's data for the newest stack
 * @throws PlatformError with a hint on what to do first, if the app cannot be built on this stack
 */
export function mustFitStack(
  { api }: ApiRequest,
  app: App | { readonly name: string },
  name: string,
  upgradesDatabase: boolean,
): void {
  const refusal = (reason: string, hint: string): PlatformError =>
    new PlatformError('invalid_params', `Cannot build "${app.name}" on the stack "${name}": ${reason}`, {
      hint,
    });
  const chosen = findStack(name);
  if (chosen === undefined && name !== CONTAINER_STACK)
    throw refusal('unknown stack', `Available stacks: ${STACK_NAMES}, ${CONTAINER_STACK}`);
  const service = api.addons.services().find(({ id }) => 'id' in app && api.addons.serverApp(id) === app.id);
  if (
    'id' in app &&
    (service !== undefined || isExtraServer(api.localPeer.view(), app.id)) &&
    name !== runningStack(app)
  ) {
    const upgrade = chosen === NEWEST_STACK ? upgradeCommand(service?.id ?? null, app.name) : null;
    if (upgrade === null || !upgradesDatabase) {
      throw refusal(
        'that stack has a different database version, which may not read the existing data',
        upgrade === null
          ? 'See "Server versions" in `kith help docs/data/addons.md`'
          : `Run \`${upgrade}\` instead`,
      );
    }
  }
  const obstacle = chosen === undefined ? null : stackObstacle(api.localPeer, app.name, chosen);
  if (obstacle !== null) throw obstacle;
}

function upgradeCommand(provider: string | null, app: string): string | null {
  if (provider === ENGINES.postgresql.provider) return 'kith pg:upgrade';
  if (serverKind(provider)?.upgradesItself !== true) return null;
  return `kith providers:run ${provider}${app === provider ? '' : ` --app ${app}`} --stack ${NEWEST_STACK.name}`;
}

/**
 * The `stack` field of a command that creates an app. A name that Kith lacks, such as `heroku-22`, leaves the default.
 * @throws PlatformError if the cluster cannot use the stack yet
 */
export function firstStack(
  { api }: ApiRequest,
  app: string,
  name: string | null,
): { readonly stack?: string; readonly namesStack?: true } {
  if (name === CONTAINER_STACK) return { stack: name };
  const chosen = findStack(name);
  if (chosen === undefined) return namedStack(name);
  const { localPeer } = api;
  const buildsWait = awaitedByBuild(localPeer.view(), localPeer.peers(), localPeer.self) !== null;
  const obstacle = stackObstacle(localPeer, app, chosen, buildsWait);
  if (obstacle !== null) throw obstacle;
  return { stack: chosen.name, ...namedStack(name) };
}

/** Marks a command in which a user asks for a stack for buildpacks. */
export function namedStack(name: string | null): { readonly namesStack?: true } {
  return name !== null && name !== CONTAINER_STACK && isSetupStack(name) ? { namesStack: true } : {};
}

/** The `stack` field for a new app that names none. If it is absent, the app's first build decides. */
export function presetStack({ api: { localPeer } }: ApiRequest): { readonly stack?: string } {
  const { name } = defaultStack(localPeer.view(), localPeer.peers());
  return isOwnStack(name) ? { stack: name } : {};
}

/** The stack of a prebuilt slug. One that names none follows its app. */
export function uploadStack(request: ApiRequest, name: string | null): StackSpec {
  const app = request.app();
  const chosen = name === null ? (findStack(app.stack) ?? DEFAULT_STACK) : findStack(name);
  if (chosen === undefined) {
    throw new PlatformError('invalid_params', `Cannot run a slug built for the stack "${name}"`, {
      hint: `Available stacks: ${STACK_NAMES}`,
    });
  }
  const obstacle = stackObstacle(request.api.localPeer, app.name, chosen);
  if (obstacle !== null) throw obstacle;
  return chosen;
}

/** The fields that put a prebuilt slug on a stack, for this host's architecture. */
export function stackFields(
  view: View,
  stack: StackSpec,
): Pick<SlugRef, 'stack'> & Partial<Pick<SlugRef, 'arch' | 'layers'>> {
  if (!isOwnStack(stack.name)) return { stack: stack.name };
  const { arch } = process;
  const image = view.stacks.get(stackKey(arch, stack));
  if (image !== undefined)
    return { stack: stack.name, arch, layers: [{ id: image.blob, bytes: image.bytes }] };
  throw new PlatformError('conflict', `The cluster has no image of the stack "${stack.name}" for ${arch}`, {
    hint: 'An admin can add it with `kith stack:import FILE`',
  });
}
