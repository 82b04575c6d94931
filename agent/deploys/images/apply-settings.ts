import { mustFindApp } from '../../../src/api/app.ts';
import { mergePrivileges } from '../../../src/ledger/containers/privilege-rules.ts';
import { hasLimitSettings } from '../../../src/lib/limits/own-limits.ts';
import { isRootUser } from '../../../src/dynos/containers/users.ts';
import type { ProcessType } from '../../../src/ids.ts';
import type { ImageConfig } from '../../../src/lib/images/manifest.ts';
import type { ContainerCommand } from '../../../src/ledger/containers/container-types.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { sameUser } from '../../../src/rights.ts';
import type { Pulled, PullJob } from './pull-image.ts';
import { STORED_IMAGE_TIMEOUTS } from '../../../src/ledger/traffic/image-timeouts.ts';

type Parts = {
  readonly localPeer: Pick<LocalPeer, 'view' | 'command'>;
};

type Job = Pick<PullJob, 'request' | 'print'>;

/** Makes the settings that precede the release. It runs last, because a new setting restarts the old release's dynos. */
export async function applySettings(parts: Parts, job: Job, { slug, config }: Pulled): Promise<void> {
  const { request } = job;
  const app = mustFindApp(parts.localPeer.view(), request.app.id);
  const types = Object.keys(slug.processTypes) as ProcessType[];
  // The request id belongs to the release.
  const by = { user: request.user, request: null, act: request.act };
  const isUnsized = startsUnsized(app, job);
  for (const type of types) {
    const command = containerFor(app, type, config, job);
    const isDefault = isUnsized && !hasLimitSettings(app.containers.get(type)?.settings ?? {});
    const settings = {
      ...command.settings,
      ...(isDefault && { isSized: false }),
      ...(getsDockerDefaults(app, type) && { hasDockerDefaults: true }),
    };
    await parts.localPeer.command({ ...command, settings }, by);
  }
  // Only at the first deploy, so that an existing app keeps its timeouts.
  if (types.includes('web' as ProcessType) && app.recent.slugs.length === 0) {
    const unset = Object.entries(STORED_IMAGE_TIMEOUTS).filter(([key]) => !app.routing.has(key));
    await parts.localPeer.command(
      { type: 'routing.set', app: app.id, changes: Object.fromEntries(unset) },
      by,
    );
  }
  if (request.updates !== undefined)
    await parts.localPeer.command({ type: 'image.updates', app: app.id, updates: request.updates }, by);
}

/** Imports and Compose projects choose their own sizes. `compose:up` sends a quantity of 0. */
function startsUnsized(app: App, { request: { size, quantity } }: Job): boolean {
  return app.recent.slugs.length === 0 && app.imported === null && size === undefined && quantity !== 0;
}

/** An existing or imported app keeps its behaviour. */
function getsDockerDefaults(app: App, type: ProcessType): boolean {
  return (
    app.recent.slugs.length === 0 &&
    app.imported === null &&
    app.containers.get(type)?.settings.hasDockerDefaults === undefined
  );
}

/** Applies the deploy's port and root options, and tells the user about root. */
function containerFor(
  app: App,
  type: ProcessType,
  { config }: ImageConfig,
  { request, print }: Job,
): ContainerCommand {
  const { root, port } = request;
  const before = app.containers.get(type);
  const lacksRoot = before?.mayBeRoot !== true && isRootUser(before?.settings.user ?? config.User ?? '');
  const mayBeRoot = root === 'auto' ? lacksRoot || undefined : root;
  if (lacksRoot && mayBeRoot === true)
    print(`       ${type} starts as root inside its container, as the image asks`);
  if (lacksRoot && root === 'auto' && !sameUser(app.owner, request.user))
    print(
      ` !     The app belongs to ${app.owner}, whose later deploys may also run as root. To forbid that: kith ps:set ${type} root=false -a ${app.name}`,
    );
  if (lacksRoot && mayBeRoot === undefined) {
    print(
      ` !     The image asks for root, but ${type} runs unprivileged. If it fails, an admin can deploy with --root`,
    );
  }
  return {
    type: 'container.update',
    app: app.id,
    process: type,
    settings: port === undefined ? {} : { port },
    files: {},
    ...(mayBeRoot === undefined ? {} : { mayBeRoot }),
    ...(request.privileges && { privileges: mergePrivileges(before?.privileges ?? [], request.privileges) }),
  };
}
