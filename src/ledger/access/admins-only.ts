import { dequal } from 'dequal';
import { PlatformError } from '../../errors.ts';
import type { App } from '../apps/app-types.ts';
import type { Command, CommandContext } from '../command.ts';
import type { View } from '../view.ts';
import { actorOf, type Actor } from './permissions.ts';
import { lockOf, ROOT_CAUSES } from '../ways/root-apps.ts';
import { PROVIDER_VAR } from '../../lib/databases/servers.ts';

/** Whether the user may at most view the app, because a change to it could make them root on its host. */
export function isLockedFor(view: View, { role }: Actor, app: App): boolean {
  return role !== 'admin' && lockOf(view, app) !== null;
}

/** @throws PlatformError `forbidden` */
export function mustNotBeLocked(view: View, { role }: Actor, app: App): void {
  const cause = role === 'admin' ? null : lockOf(view, app);
  if (cause === null) return;
  throw new PlatformError(
    'forbidden',
    `You do not have permission to do this: the app ${app.name} ${ROOT_CAUSES[cause.tag]}.`,
    {
      resource: 'app',
      hint: `Ask an admin to do it. To see why, run \`kith routing -a ${app.name}\``,
    },
  );
}

/** Builds, pulls and promotions end long after the API has checked them. The app may have been locked since. */
export function mustNotEndInLockedApp(view: View, command: Command, { user }: CommandContext): void {
  if (
    command.type !== 'release.deploy' &&
    command.type !== 'release.promote' &&
    command.type !== 'registry.release' &&
    command.type !== 'container.update'
  )
    return;
  const app = view.apps.get(command.app);
  // Kith itself keeps a database server's scripts current.
  if (app === undefined || (user === 'kith' && app.config.has(PROVIDER_VAR))) return;
  if (user === 'kith' && onlyRestoresTunnel(command)) return;
  mustNotBeLocked(view, actorOf(view, user), app);
}

/** Kith takes back its own guess that a sidecar needs no tunnel. */
function onlyRestoresTunnel(command: Command): boolean {
  if (command.type !== 'container.update') return false;
  const { type, app, process } = command;
  return dequal(command, { type, app, process, settings: { needsTunnel: null }, files: {} });
}
