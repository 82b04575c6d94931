import { isRootEquivalent } from '../containers/privilege-rules.ts';
import { PlatformError } from '../../errors.ts';
import type { App } from '../apps/app-types.ts';
import type { Command, CommandContext } from '../command.ts';
import type { View } from '../view.ts';
import { actorOf, type Actor } from './permissions.ts';

/** Whether the user may at most view the app, because a change to it could make them root on its host. */
export function isLockedFor({ role }: Actor, app: App): boolean {
  return role !== 'admin' && isRootEquivalent(app);
}

/** @throws PlatformError `forbidden` */
export function mustNotBeLocked(actor: Actor, app: App): void {
  if (!isLockedFor(actor, app)) return;
  throw new PlatformError(
    'forbidden',
    `You do not have permission to do this: the app ${app.name} has privileges that equal root on its host.`,
    {
      resource: 'app',
      hint: `Ask an admin to do it. To see the privileges, run \`kith ps:settings -a ${app.name}\``,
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
  if (app !== undefined) mustNotBeLocked(actorOf(view, user), app);
}
